package org.rale.pg.admin;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.SharedSettings;
import org.rale.client.output.Failure;
import org.rale.pg.config.Sharing;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.sync.StandbyChoice;

/**
 * Decides whether the agents' {@link SharedSettings} may change. It makes the checks of a reload
 * for every running agent, from what that agent reports.
 *
 * @param force whether a reset may weaken synchronous_mode
 */
record SettingsChangeReview(
    ClusterState state, SharedSettings present, SharedSettings next, boolean force) {
  /**
   * Returns warnings for the administrator.
   *
   * @throws Failure if the change must not be made
   */
  List<String> check() throws Failure {
    requireConsistent();
    List<String> warnings = new ArrayList<>();
    for (AgentReport member : state.members()) {
      try {
        check(member);
      } catch (Failure e) {
        if (!onlyLeavesStrict() || member.name().equals(state.holder())) {
          throw e;
        }
        warnings.add("%s may stay in its mode: %s".formatted(member.name(), e.sentence()));
      }
    }
    requireModeKept();
    return warnings;
  }

  /** No file could make up for this, and no agent may be running to say so. */
  private void requireConsistent() throws Failure {
    if ("off".equals(next.values().get(SharedSettings.MODE))
        && "fast".equals(next.values().get("failover"))) {
      throw Failure.failed(
          "failover = fast needs a synchronous standby",
          "Set synchronous_mode to on or strict, or failover to lease.");
    }
  }

  /**
   * Returns whether the change does nothing but end the mode strict. Commits may be waiting for the
   * very standby that would object.
   */
  boolean onlyLeavesStrict() {
    AgentReport primary = state.leader();
    String mode =
        primary == null
            ? present.values().get(SharedSettings.MODE)
            : primary.agent().inventory().settings().get(SharedSettings.MODE);
    return "strict".equals(mode)
        && !"strict".equals(next.values().get(SharedSettings.MODE))
        && changed().contains(SharedSettings.MODE)
        && Set.of(SharedSettings.MODE, "failover").containsAll(changed());
  }

  /** Returns the names of the settings whose values change. */
  List<String> changed() {
    return SharedSettings.NAMES.stream()
        .filter(name -> !Objects.equals(present.values().get(name), next.values().get(name)))
        .toList();
  }

  private void check(AgentReport member) throws Failure {
    Inventory inventory = member.agent().inventory();
    SharedSettings.Report report = inventory.sharing();
    if (report == null) {
      throw ignores(member);
    }
    // A value that the agent could not use before must not block a change of another.
    Map<String, String> standing = new TreeMap<>();
    for (String name : report.unused()) {
      if (!changed().contains(name)) {
        standing.put(name, inventory.settings().getOrDefault(name, ""));
      }
    }
    Policy policy;
    try {
      policy = Sharing.trial(member, report, next.with(standing, 0));
    } catch (Failure e) {
      throw Failure.failed(String.valueOf(e.getMessage()), e.hint());
    }
    if (member.name().equals(state.holder())
        && policy.mode() == Policy.Mode.STRICT
        && !"strict".equals(inventory.settings().get(SharedSettings.MODE))
        && !StandbyChoice.satisfiesStrictMode(state, policy)) {
      throw Failure.failed(
          "with synchronous_mode = strict, every commit would wait",
          "First start a standby that streams and may lead, outside the primary's zone if any"
              + " server is.");
    }
  }

  private static Failure ignores(AgentReport member) {
    String message = "the agent of " + member.name() + " would ignore the change";
    Map<String, String> settings = member.agent().inventory().settings();
    if (settings.isEmpty()) {
      return Failure.failed(
          "the agent of " + member.name() + " has not reported its settings",
          "See rale-pg list, and try again.");
    } else if ("off".equals(settings.get("shared_configuration"))) {
      return Failure.failed(
          message + ", because its shared_configuration is off",
          "Turn that on in its rale-pg.conf, and repeat rale-pg setup there. Otherwise edit"
              + " rale-pg.conf on every server, and run rale-pg reload --all.");
    }
    // BESIDE-0.9: its agents know no shared settings.
    return Failure.failed(
        message + ", because it runs release " + member.traits().release(),
        "Upgrade RALE there first.");
  }

  /** The command does not name the mode that a reset brings back. */
  private void requireModeKept() throws Failure {
    if (force
        || next.values().containsKey(SharedSettings.MODE)
        || Objects.equals(
            next.entries().get(SharedSettings.MODE), present.entries().get(SharedSettings.MODE))) {
      return;
    }
    String hint = "Set the mode that you want with rale-pg config set, or add --force.";
    String mode = present.values().getOrDefault(SharedSettings.MODE, "off");
    if (state.has(Key.RESTORED)) {
      throw Failure.failed(
          "the reset may weaken synchronous_mode, because the restored store may lack its latest"
              + " value",
          hint);
    } else if (mode.equals("off")) {
      return;
    }
    for (AgentReport member : state.members()) {
      SharedSettings.Report report = member.agent().inventory().sharing();
      String own = report == null ? mode : report.file().getOrDefault(SharedSettings.MODE, "");
      if (!own.equals(mode) && !own.equals("strict")) {
        throw Failure.failed(
            "the reset would weaken synchronous_mode on %s from %s to %s"
                .formatted(member.name(), mode, own),
            hint);
      }
    }
    if (!state.missing().isEmpty()) {
      throw Failure.failed(
          "the reset may weaken synchronous_mode on %s, whose rale-pg.conf is not known while its agent is down"
              .formatted(state.missing().getFirst()),
          hint);
    }
  }
}
