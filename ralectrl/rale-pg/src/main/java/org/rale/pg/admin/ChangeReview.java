package org.rale.pg.admin;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Text;
import org.rale.client.output.Failure;
import org.rale.pg.managers.ServerConfiguration;

/**
 * Finds what a change of the shared settings does to this cluster. The servers' own tests can't,
 * because they have no standbys and no clients.
 *
 * @param running the primary's settings, where they differ from PostgreSQL's defaults
 */
public record ChangeReview(ClusterState state, Map<String, String> running) {
  private static final String SENDERS = "max_wal_senders";
  private static final String DEFAULT_SENDERS = "10";

  /**
   * One is for the stand-in, and one for a standby that returns before its old sender has ended.
   */
  private static final int SPARE_SENDERS = 2;

  /**
   * Returns warnings for the administrator.
   *
   * @param changed the settings that get a new value
   * @throws Failure if commits would hang, or a standby could not connect
   */
  public List<String> check(Map<String, String> changed) throws Failure {
    if ("remote_apply".equalsIgnoreCase(changed.get("synchronous_commit"))) {
      requireReplay();
    }
    List<String> warnings = new ArrayList<>();
    if (ServerConfiguration.isOn(changed.getOrDefault("default_transaction_read_only", ""))) {
      warnings.add(
          "with default_transaction_read_only = on, the cluster is read-only: writes fail, and"
              + " clients that ask for a writable server find none");
    }
    long senders = Text.number(changed.getOrDefault(SENDERS, ""));
    if (senders != Text.UNKNOWN) {
      checkSenders(senders).ifPresent(warnings::add);
    }
    return warnings;
  }

  private Optional<String> checkSenders(long senders) throws Failure {
    // Each standby takes one, and a second while it is being cloned.
    int needed = state.members().size() + state.missing().size();
    if (senders < needed && senders < Text.number(running.getOrDefault(SENDERS, DEFAULT_SENDERS))) {
      throw Failure.failed(
          "the standbys and rale-pg need max_wal_senders = " + needed + " or more",
          "Allow one for each server, and more for other clients of replication.");
    }
    int advised = needed + SPARE_SENDERS + otherClients();
    return senders >= advised
        ? Optional.empty()
        : Optional.of(
            "with max_wal_senders = %d, a standby, the stand-in or another client of replication may find none free: %d would leave a reserve"
                .formatted(senders, advised));
  }

  private int otherClients() {
    AgentReport primary = state.leader();
    if (primary == null) {
      return 0;
    }
    Inventory inventory = primary.agent().inventory();
    return inventory.physicalSlots().size() + inventory.logicalSlots().size();
  }

  private void requireReplay() throws Failure {
    List<AgentReport> awaited =
        state.members().stream().filter(each -> state.quorum().contains(each.name())).toList();
    List<String> held =
        awaited.stream()
            .filter(each -> each.delayed() || each.pause() != AgentReport.Pause.NONE)
            .map(AgentReport::name)
            .toList();
    if (!held.isEmpty() && awaited.size() - held.size() < state.quorum().required()) {
      throw Failure.failed(
          "with synchronous_commit = remote_apply, every commit would wait for "
              + String.join(", ", held)
              + ", where replay is delayed or paused",
          "Let replay continue there first.");
    }
  }
}
