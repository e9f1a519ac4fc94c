package org.rale.pg.admin;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.SharedSettings;
import org.rale.agentkeys.Update;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.pg.config.SharedEdit;
import org.rale.pg.store.ClusterStore;

/** Changes the agents' {@link SharedSettings}, and waits until the running agents obey them. */
public final class SettingsChange {
  /**
   * An agent applies a change at its next read of the store, and reports it after its next poll.
   */
  private static final Duration PATIENCE = Duration.ofSeconds(20);

  /** For an agent that has just started, and for one on which the outcome does not depend. */
  private static final Duration GRACE = Duration.ofSeconds(3);

  private final ClusterAdmin admin;
  private final SettingsChangeReview review;

  /**
   * @param applied the servers on which the change is in force
   * @param down the servers whose agents are not running
   * @param unconfirmed the other servers
   * @param failure null unless a server on which it must be in force is among the last
   */
  public record Outcome(
      List<String> applied,
      List<String> down,
      List<String> unconfirmed,
      @Nullable Failure failure) {}

  /**
   * Prepares a change, and stores nothing yet.
   *
   * @param operands see {@link SharedEdit#apply}
   * @param force whether a reset may weaken synchronous_mode
   */
  public SettingsChange(ClusterAdmin admin, List<String> operands, boolean force)
      throws Failure, InterruptedException {
    this.admin = admin;
    ClusterState state = admin.state();
    for (Deadline grace = Deadline.in(GRACE); !haveReported(state) && !grace.isOver(); ) {
      state = admin.next();
    }
    SharedSettings present = stored(state, admin.settings.cluster());
    Map<String, String> wanted = SharedEdit.apply(present.values(), operands);
    Map<String, String> changes = new TreeMap<>();
    for (String operand : operands) {
      String name = SharedEdit.nameIn(operand);
      // Even an equal value needs a new stamp, if an agent that is down may know of a later change.
      if (state.has(Key.RESTORED)
          || !Objects.equals(wanted.get(name), present.values().get(name))) {
        changes.put(name, wanted.getOrDefault(name, ""));
      }
    }
    review =
        new SettingsChangeReview(
            state, present, present.with(changes, System.currentTimeMillis()), force);
  }

  private static boolean haveReported(ClusterState state) {
    return state.members().stream()
        .noneMatch(member -> member.agent().inventory().settings().isEmpty());
  }

  /** Returns the settings in the store, and fails if this release cannot read them. */
  public static SharedSettings stored(ClusterState state, String cluster) throws Failure {
    SharedSettings stored = SharedSettings.of(state);
    if (stored == null) {
      throw Failure.failed(
          "the key %s%s does not have the agents' settings in a form that this release reads"
              .formatted(ClusterStore.prefix(cluster), Key.AGENT_SETTINGS.path()),
          "Upgrade rale-pg, or delete that key if rale-pg config did not write it.");
    }
    return stored;
  }

  /** Returns the lines that the change removes and adds. */
  public List<String> difference() {
    List<String> lines = new ArrayList<>();
    for (String name : review.changed()) {
      Optional.ofNullable(review.present().values().get(name))
          .ifPresent(value -> lines.add("- " + name + " = " + value));
      Optional.ofNullable(review.next().values().get(name))
          .ifPresent(value -> lines.add("+ " + name + " = " + value));
    }
    return lines;
  }

  /**
   * Returns warnings for the administrator.
   *
   * @throws Failure if the change must not be made
   */
  public List<String> check() throws Failure {
    List<String> warnings = new ArrayList<>(review.check());
    Set<String> removed = accepted(review.present().values());
    removed.removeAll(accepted(review.next().values()));
    for (AgentReport member : review.state().members()) {
      SharedSettings.Report report = member.agent().inventory().sharing();
      accepted(report == null ? Map.of() : report.file()).stream()
          .filter(removed::contains)
          .forEach(entry ->
              warnings.add(
                  "the rale-pg.conf of %s still accepts %s".formatted(member.name(), entry)));
    }
    return warnings;
  }

  private static Set<String> accepted(Map<String, String> settings) {
    return SharedEdit.entries(settings.getOrDefault(Inventory.ACCEPTED_WARNINGS, ""));
  }

  /**
   * Stores the change, and waits for the agents.
   *
   * @param names the settings that the command names
   * @throws Failure if nothing was stored
   */
  public Outcome make(List<String> names) throws Failure, InterruptedException {
    if (!review.next().equals(review.present())) {
      admin.write(
          Update.NONE
              .ifUnchanged(review.state(), Key.AGENT_SETTINGS)
              .put(Key.AGENT_SETTINGS, review.next().encode()));
    }
    Deadline patience = Deadline.in(PATIENCE);
    Deadline grace = Deadline.in(GRACE);
    for (ClusterState state = admin.state(); ; state = admin.next()) {
      Outcome outcome = outcome(state, names);
      if (outcome.unconfirmed().isEmpty()
          || (outcome.failure() == null ? grace : patience).isOver()) {
        return outcome;
      }
    }
  }

  private Outcome outcome(ClusterState state, List<String> names) {
    List<String> applied = new ArrayList<>();
    List<String> unconfirmed = new ArrayList<>();
    List<String> needed = new ArrayList<>();
    for (AgentReport member : state.members()) {
      SharedSettings.Report report = member.agent().inventory().sharing();
      if (report != null
          && report.stamp() >= review.next().stamp()
          && Collections.disjoint(report.unused(), names)) {
        applied.add(member.name());
        continue;
      }
      unconfirmed.add(member.name());
      // An agent reports nothing while it replaces its data, and its server cannot lead until then.
      if (member.name().equals(state.holder())
          || (member.isHotStandby() && !review.onlyLeavesStrict())) {
        needed.add(member.name());
      }
    }
    return new Outcome(
        applied,
        state.missing(),
        unconfirmed,
        needed.isEmpty()
            ? null
            : Failure.failed(
                "the change is stored, but is not known to be in force on "
                    + String.join(", ", needed),
                "See rale-pg check."));
  }
}
