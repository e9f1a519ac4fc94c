package org.rale.pg.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Roster;
import org.rale.agentkeys.SharedSettings;
import org.rale.client.output.Failure;
import org.rale.pg.rules.model.Policy;

/**
 * How the {@link SharedSettings} bear on one rale-pg.conf. A shared value replaces the file's,
 * except that shared accepted_warnings add to the file's.
 *
 * @param known the latest changes that the agent has seen
 * @param applied the changes that are in force. If a known one cannot be used, the earlier one
 *     stays
 * @param refusals why each known change that is not in force cannot be used, by setting
 */
public record Sharing(
    SettingsFile file, SharedSettings known, SharedSettings applied, Map<String, String> refusals) {
  /** Labels the line of {@link #applied} in the file of the {@link Roster}. */
  private static final String APPLIED = ":applied";

  static Sharing none(SettingsFile file) {
    return new Sharing(file, SharedSettings.NONE, SharedSettings.NONE, Map.of());
  }

  /** Returns the sharing with which an agent left this text in the file of its roster. */
  static Sharing recorded(SettingsFile file, String text) throws Failure {
    return of(file, Roster.parse(text).settings(), Roster.settingsIn(text, APPLIED));
  }

  /** Returns the text for the file of the roster. */
  public String record(Roster roster) {
    return roster.encode() + Roster.line(APPLIED, applied);
  }

  /**
   * Applies as many of the known changes as the file allows.
   *
   * @param last the changes that were in force until now
   */
  static Sharing of(SettingsFile file, SharedSettings known, SharedSettings last) throws Failure {
    if (!file.get(Setting.SHARED_CONFIGURATION)) {
      return new Sharing(file, known, SharedSettings.NONE, Map.of());
    }
    // The file may have been edited since, so even the last values have to be tried.
    SharedSettings applied = approach(file, approach(file, SharedSettings.NONE, last), known);
    Map<String, String> refusals = new TreeMap<>();
    for (String name : SharedSettings.NAMES) {
      fault(file, step(applied, known, name))
          .ifPresent(fault -> refusals.put(name, fault.sentence()));
    }
    return new Sharing(file, known, applied, Collections.unmodifiableMap(refusals));
  }

  /**
   * A change that needs another, as mode off needs failover = lease, succeeds in the second round.
   */
  private static SharedSettings approach(
      SettingsFile file, SharedSettings from, SharedSettings goal) {
    if (fault(file, goal).isEmpty()) {
      return goal;
    }
    SharedSettings reached = from;
    for (int round = 0; round < 2; round++) {
      for (String name : SharedSettings.NAMES) {
        SharedSettings next = step(reached, goal, name);
        reached = fault(file, next).isEmpty() ? next : reached;
      }
    }
    return reached;
  }

  private static SharedSettings step(SharedSettings from, SharedSettings goal, String name) {
    Map<String, SharedSettings.Entry> entries = new TreeMap<>(from.entries());
    entries.compute(name, (_, _) -> goal.entries().get(name));
    return new SharedSettings(entries);
  }

  private static Optional<Failure> fault(SettingsFile file, SharedSettings shared) {
    try {
      SettingsFile combined = combine(file, shared);
      var _ = Settings.policy(combined, 0);
      String accepted = ClusterSettings.of(combined).values().get(Inventory.ACCEPTED_WARNINGS);
      if (shared.values().containsKey(Inventory.ACCEPTED_WARNINGS)
          && String.valueOf(accepted).length() > SharedSettings.MAX_VALUE_CHARS) {
        throw combined.invalid(
            Setting.ACCEPTED_WARNINGS,
            "accepted_warnings would have more than %d characters"
                .formatted(SharedSettings.MAX_VALUE_CHARS),
            "Remove some entries.");
      }
      return Optional.empty();
    } catch (Failure e) {
      return Optional.of(e);
    }
  }

  /** Returns the file as it would be with the values that are in force. */
  SettingsFile effective() {
    return combine(file, applied);
  }

  private static SettingsFile combine(SettingsFile file, SharedSettings shared) {
    Map<String, String> values = new TreeMap<>(shared.values());
    values.computeIfPresent(
        Inventory.ACCEPTED_WARNINGS,
        (_, added) -> file.text(Setting.ACCEPTED_WARNINGS) + " " + added);
    return file.with(values);
  }

  /**
   * Returns the policy that a running agent would have with these settings.
   *
   * @throws Failure if it could not use them all. The message begins with the server's name
   */
  public static Policy trial(
      AgentReport server, SharedSettings.Report report, SharedSettings shared) throws Failure {
    Map<String, String> values = new HashMap<>(report.file());
    for (Setting<?> setting : List.of(Setting.TTL, Setting.FENCE_MARGIN)) {
      values.compute(setting.name(), (name, _) -> server.agent().inventory().settings().get(name));
    }
    values.put(Setting.NODE.name(), server.name());
    values.put(Setting.ZONE.name(), server.traits().zone());
    values.put(Setting.MAY_LEAD.name(), server.mayLead() ? "on" : "off");
    SettingsFile file = SettingsFile.of(Path.of(server.name()), values);
    Optional<Failure> fault = fault(file, shared);
    if (fault.isPresent()) {
      throw fault.get();
    }
    return Settings.policy(combine(file, shared), 0);
  }

  /** Returns null if the agent ignores the shared settings. */
  SharedSettings.@Nullable Report report() throws Failure {
    return file.get(Setting.SHARED_CONFIGURATION)
        ? new SharedSettings.Report(
            known.stamp(), ClusterSettings.of(file).values(), List.copyOf(refusals.keySet()))
        : null;
  }

  /**
   * Returns the settings that differ from an earlier file, to no effect because they are shared.
   */
  public List<String> hiddenEdits(Sharing earlier) throws Failure {
    Map<String, String> before = ClusterSettings.of(earlier.file).values();
    Map<String, String> after = ClusterSettings.of(file).values();
    Map<String, String> inForce = ClusterSettings.of(effective()).values();
    return applied.values().keySet().stream()
        .filter(name -> !name.equals(Inventory.ACCEPTED_WARNINGS) && file.sets(name))
        .filter(
            name -> !Objects.equals(before.get(name), after.get(name)) || !earlier.file.sets(name))
        .filter(name -> !Objects.equals(inForce.get(name), after.get(name)))
        .toList();
  }

  /** Returns where the agent does not run as the shared settings or its file would have it. */
  List<Problem> problems() throws Failure {
    List<Problem> problems = new ArrayList<>();
    refusals.forEach((name, reason) ->
        problems.add(
            Problem.of(
                ProblemCode.AGENT_SETTING_DIFFERS,
                "the last change of the shared %s cannot be used here, so the earlier value stays (%s)"
                    .formatted(name, reason),
                "correct this server's rale-pg.conf, or choose another value with rale-pg config"
                    + " set")));
    Policy.Mode own = file.get(Setting.SYNCHRONOUS_MODE);
    Policy.Mode shared = effective().get(Setting.SYNCHRONOUS_MODE);
    String entry = ProblemCode.AGENT_SETTING_DIFFERS.word() + ":" + SharedSettings.MODE;
    if (file.sets(SharedSettings.MODE)
        && own.compareTo(shared) > 0
        && !effective().get(Setting.ACCEPTED_WARNINGS).entries().contains(entry)) {
      problems.add(
          Problem.of(
              ProblemCode.AGENT_SETTING_DIFFERS,
              "its rale-pg.conf has synchronous_mode = %s, but the shared value %s is in force"
                  .formatted(own.word(), shared.word()),
              "run rale-pg config set synchronous_mode=%s, or remove the line and run rale-pg reload"
                  .formatted(own.word())));
    }
    return List.copyOf(problems);
  }
}
