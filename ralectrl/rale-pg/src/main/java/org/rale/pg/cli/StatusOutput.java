package org.rale.pg.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ConfigurationReport;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.SlotClient;
import org.rale.agentkeys.TaskProgress;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Traits;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.agentkeys.diagnosis.FailoverChanges;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.agentkeys.diagnosis.Successors;
import org.rale.client.output.Columns;
import org.rale.protocol.JsonLine;

/**
 * The output of status. Scripts read the first line, the table and the members of the JSON, so
 * anything new goes below the table or into a new member. They take a line in which a blank follows
 * the name of a server for a row, so elsewhere a colon follows it.
 *
 * @param zones why the loss of each zone would not be survived; empty if it would
 */
record StatusOutput(
    String cluster,
    ClusterState state,
    Map<String, ConfigurationReport> shared,
    Map<String, String> zones) {
  private static final Columns COLUMNS = Columns.fixed(" ", -16, -22, -10, 8, 20, 0);

  String text() {
    List<String> lines = new ArrayList<>();
    lines.add(headline());
    lines.add(COLUMNS.row("node", "address", "state", "timeline", "position", "streaming"));
    StringJoiner positions = new StringJoiner(", ", "LSN: ", "").setEmptyValue("");
    for (AgentReport member : state.members()) {
      lines.add(
          COLUMNS.row(
              member.name(),
              address(member),
              stateOf(member),
              member.timeline() < 0 ? "" : Long.toString(member.timeline()),
              member.lsn() < 0 ? "" : Long.toString(member.lsn()),
              member.streaming() ? "1" : "0"));
      if (member.lsn() > 0) {
        positions.add(member.name() + " at " + lsn(member));
      }
    }
    lines.add(positions.toString());
    if (state.term() != 0) {
      boolean risky =
          state.members().stream().anyMatch(member -> !member.durabilityRisks().isEmpty());
      lines.add(
          "failover is fast; "
              + (risky ? "with the exceptions below, commits wait for " : "each commit waits for ")
              + state.quorum());
    }
    lines.add(failoverEstimate());
    if (livePosition() < 0 && state.position().timeline() > 0) {
      lines.add("last reported position: " + state.position() + "; later writes are unknown");
    }
    for (AgentReport member : state.members()) {
      if (member.state() == AgentReport.State.REPLICA) {
        lines.add(member.name() + ": " + syncState(member) + " standby, " + lag(member));
      }
      if (!agentState(member).isEmpty()) {
        lines.add("agent of " + member.name() + ": " + agentState(member));
      }
      TaskProgress progress = progressOf(member);
      if (progress != null) {
        lines.add(member.name() + ": " + progress.text());
      }
      if (!member.durabilityRisks().isEmpty()) {
        lines.add(member.name() + ": exceptions to durability: " + member.durabilityRisks());
      }
      if (!member.pendingRestart().isEmpty()) {
        lines.add(member.name() + ": " + member.pendingRestartNote());
      }
      ConfigurationReport report = shared.get(member.name());
      if (report != null && !report.overridesNote().isEmpty()) {
        lines.add(member.name() + ": " + report.overridesNote());
      }
      if (member.traits().priority() != Traits.DEFAULT.priority()) {
        lines.add(member.name() + ": priority " + member.traits().priority());
      }
    }
    zones.forEach((zone, obstacle) -> lines.add(zoneLine(zone, obstacle)));
    SiteSummary site = SiteSummary.of(state);
    if (site.isPaired()) {
      lines.add(site.roles() + "; " + site.loss());
      site.servers().forEach(each -> lines.add("other site: " + each.name() + ": " + each.state()));
    }
    lines.addAll(check().lines());
    check().diagnosis().accepted().forEach(each -> lines.add("accepted: " + each.summary()));
    if (state.isUnused()) {
      lines.add("there is no database yet: run rale-pg setup on each database server");
    }
    for (Map.Entry<String, Map<String, String>> setting : differences().entrySet()) {
      StringJoiner values = new StringJoiner(", ", setting.getKey() + " differs: ", "");
      for (Map.Entry<String, String> each : setting.getValue().entrySet()) {
        values.add(each.getKey() + " " + each.getValue());
      }
      lines.add(values.toString());
    }
    lines.removeIf(String::isEmpty);
    return String.join("\n", lines) + "\n";
  }

  private String failoverEstimate() {
    String time = Successors.failoverTime(state);
    return time.isEmpty() ? "" : "a failover would now take about " + time;
  }

  private boolean couldTakeOver(AgentReport member) {
    return state.hasPrimary()
        && !state.has(Key.PAUSE)
        && Successors.ready(state).contains(member.name());
  }

  private @Nullable TaskProgress progressOf(AgentReport member) {
    return state.isDeposed(member) ? null : member.agent().progress();
  }

  private String zoneLine(String zone, String obstacle) {
    List<String> servers =
        state.members().stream()
            .filter(member -> member.traits().zone().equals(zone))
            .map(AgentReport::name)
            .toList();
    return "zone "
        + zone
        + (servers.isEmpty() ? "" : " (" + String.join(",", servers) + ")")
        + (obstacle.isEmpty()
            ? ": its loss would be survived"
            : ": its loss would not be survived, because " + obstacle);
  }

  private String headline() {
    String standbys = state.quorum().isEmpty() ? "-" : state.synchronousStandby();
    return "cluster "
        + cluster
        + ": primary "
        + state.holder()
        + ", token "
        + state.get(Key.PRIMARY).revision()
        + (state.has(Key.SYNC) ? ", synchronous " + standbys : "")
        + (state.has(Key.PAUSE) ? ", maintenance" : "")
        + (state.has(Key.SWITCHOVER) ? ", switchover " + state.get(Key.SWITCHOVER).value() : "");
  }

  private String lag(AgentReport standby) {
    long bytes = lagBytes(standby);
    if (bytes < 0) {
      return "behind by an unknown amount";
    }
    return (livePosition() < 0 ? "at least " : "")
        + bytes
        + " bytes and "
        + (standby.lagSeconds() < 0 ? "?" : Long.toString(standby.lagSeconds()))
        + " s behind";
  }

  String json() {
    JsonLine json =
        JsonLine.object()
            .fieldOrNull("cluster", cluster)
            .field("healthy", SiteSummary.source(state).isPresent())
            .fieldOrNull("primary", state.holder())
            .fieldOrNull("token", state.get(Key.PRIMARY).revision())
            .fieldOrNull("synchronous", state.synchronousStandby())
            .field("maintenance", state.has(Key.PAUSE))
            .fieldOrNull("switchover", state.switchoverTarget());
    json.name("nodes").open('[');
    for (AgentReport member : state.members()) {
      addNode(json, member);
    }
    json.close(']').name("differs").open('{');
    for (Map.Entry<String, Map<String, String>> setting : differences().entrySet()) {
      json.name(setting.getKey()).open('{');
      setting.getValue().forEach(json::field);
      json.close('}');
    }
    json.close('}').strings("missing", state.missing());
    CheckOutput check = check();
    check.addVerdict(json).field("fast_failover", state.term() != 0);
    if (!zones.isEmpty()) {
      json.name("zones").open('[');
      zones.forEach((zone, obstacle) ->
          json.open('{')
              .field("zone", zone)
              .field("loss_survived", obstacle.isEmpty())
              .fieldOrNull("reason", obstacle)
              .close('}'));
      json.close(']');
    }
    addSlots(json);
    if (!check.diagnosis().accepted().isEmpty()) {
      json.strings(
          "accepted_warnings",
          check.diagnosis().accepted().stream().map(Problem::summary).toList());
    }
    return check.addDiagnosis(json).end() + "\n";
  }

  private void addSlots(JsonLine json) {
    Map<String, SlotClient> clients = SlotClient.of(state);
    if (!clients.isEmpty()) {
      json.name("slots").open('[');
      clients.forEach((slot, client) ->
          json.open('{')
              .field("slot", slot)
              .field("state", client.state().word())
              .fieldOrNull("lag_bytes", client.lagBytes())
              .close('}'));
      json.close(']');
    }
  }

  private CheckOutput check() {
    return new CheckOutput(cluster, Diagnosis.of(state));
  }

  /** Returns the agent's state; empty if it reports none, or if its report is known to be stale. */
  private String agentState(AgentReport member) {
    return state.isDeposed(member) ? "" : member.agent().state();
  }

  private void addNode(JsonLine json, AgentReport member) {
    boolean standby = member.state() == AgentReport.State.REPLICA;
    long lagBytes = standby ? lagBytes(member) : Text.UNKNOWN;
    json.open('{')
        .fieldOrNull("node", member.name())
        .fieldOrNull("address", address(member))
        .fieldOrNull("state", member.state() == AgentReport.State.UNKNOWN ? "" : stateOf(member))
        .fieldOrNull("timeline", member.timeline())
        .fieldOrNull("position", member.lsn())
        .field("streaming", member.streaming())
        .fieldOrNull("lag_bytes", lagBytes)
        .fieldOrNull("lag_seconds", lagBytes < 0 ? Text.UNKNOWN : member.lagSeconds())
        .fieldOrNull("sync_state", standby ? syncState(member) : "")
        .field("replay_paused", member.pause() != AgentReport.Pause.NONE)
        .strings("pending_restart", member.pendingRestart())
        .fieldOrNull("says", member.agent().problemText())
        .fieldOrNull("lsn", lsn(member));
    if (!member.durabilityRisks().isEmpty()) {
      json.field("durability_risks", member.durabilityRisks());
    }
    if (member.agent().inventory().version() > 0) {
      json.field("postgres_version", member.agent().inventory().versionText());
    }
    if (!member.traits().zone().isEmpty()) {
      json.field("zone", member.traits().zone());
    }
    if (member.traits().priority() != Traits.DEFAULT.priority()) {
      json.field("priority", member.traits().priority());
    }
    ConfigurationReport report = shared.get(member.name());
    if (report != null) {
      json.strings("overrides", report.overrides()).field("local_rules", report.localRules());
    }
    TaskProgress progress = progressOf(member);
    if (progress != null) {
      json.name("progress")
          .open('{')
          .field("task", progress.task().word())
          .field("done_bytes", progress.done())
          .fieldOrNull("total_bytes", progress.total())
          .close('}');
    }
    if (member.agent().failoverSeconds() >= 0 && couldTakeOver(member)) {
      json.field("failover_seconds", member.agent().failoverSeconds());
    }
    json.fieldOrNull("agent_state", agentState(member)).close('}');
  }

  private static String address(AgentReport member) {
    Address address = member.address();
    return address == null ? "" : address.display();
  }

  private String stateOf(AgentReport member) {
    return state.isDeposed(member) ? "deposed" : member.state().word();
  }

  private static String lsn(AgentReport member) {
    return member.lsn() > 0 ? Position.format(member.lsn()) : "";
  }

  private String syncState(AgentReport standby) {
    if (!state.quorum().contains(standby.name())) {
      return "async";
    }
    return state.quorum().standbys().size() == 1 ? "sync" : "quorum";
  }

  /** Returns the LSN that a running primary reports; {@link Text#UNKNOWN} if there is none. */
  private long livePosition() {
    return SiteSummary.source(state).map(Position::lsn).orElse(Text.UNKNOWN);
  }

  /**
   * Returns the WAL that a standby has not replayed. Without a primary only a lower bound is known,
   * and a bound of 0 is returned as {@link Text#UNKNOWN}.
   */
  private long lagBytes(AgentReport standby) {
    long replayed = Math.max(0, standby.replayed());
    Optional<Position> source = SiteSummary.source(state, standby);
    if (source.isPresent()) {
      return Math.max(0, source.get().lsn() - replayed);
    }
    long atLeast = state.position().lsn() - replayed;
    return atLeast > 0 ? atLeast : Text.UNKNOWN;
  }

  private Map<String, Map<String, String>> differences() {
    return FailoverChanges.table(state, AgentReport::mayLead);
  }
}
