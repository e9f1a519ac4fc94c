package org.rale.pg.health;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.Quorum;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.protocol.JsonLine;

/**
 * Answers /cluster and /history in Patroni's form. They need no login, so they show neither
 * settings nor messages.
 *
 * @param state null if the store does not answer
 * @param forks where each earlier timeline of the local server ended
 */
record PatroniView(
    @Nullable ClusterState state, List<Position> forks, List<PrimaryChange> changes) {
  static final PatroniView UNKNOWN = new PatroniView(null, List.of(), List.of());

  /** This keeps a reply small enough for one write. */
  private static final int MAX_ROWS = 50;

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSSxxx").withZone(ZoneOffset.UTC);

  boolean isPaused() {
    return state != null && state.has(Key.PAUSE);
  }

  Reply cluster(String scope) {
    if (state == null) {
      return Reply.error(Reply.Status.UNAVAILABLE, "raled does not answer this agent");
    } else if (state.site().state().isDrill()) {
      // Tools send clients to the members that this lists (P-24).
      return Reply.error(Reply.Status.UNAVAILABLE, "this site holds a drill");
    }
    JsonLine json = JsonLine.object().name("members").open('[');
    state.members().stream().limit(MAX_ROWS).forEach(member -> addMember(json, member, state));
    json.close(']').field("scope", scope);
    return new Reply(Reply.Status.OK, (isPaused() ? json.field("pause", true) : json).end() + "\n");
  }

  private static void addMember(JsonLine json, AgentReport member, ClusterState state) {
    boolean leads = member.equals(state.leader());
    json.open('{')
        .field("name", member.name())
        .field("role", leads ? "leader" : role(member, state.quorum()))
        .field("state", state.isDeposed(member) ? "stopped" : stateOf(member));
    Address address = member.address();
    if (address != null) {
      if (member.traits().httpPort() != 0) {
        json.field(
            "api_url",
            "http://"
                + new Address(address.host(), (int) member.traits().httpPort()).display()
                + "/patroni");
      }
      json.field("host", address.host()).field("port", address.port());
    }
    if (member.timeline() > 0) {
      json.field("timeline", member.timeline());
    }
    if (!member.pendingRestart().isEmpty()) {
      json.field("pending_restart", true);
    }
    if (!member.mayLead() || !member.servesReads()) {
      json.name("tags").open('{');
      if (!member.mayLead()) {
        json.field("nofailover", true);
      }
      if (!member.servesReads()) {
        json.field("noloadbalance", true);
      }
      json.close('}');
    }
    Optional<Position> end =
        state.site().hasNoLeader()
            ? SiteSummary.source(state, member)
            : Optional.of(state.position());
    if (member.state() == AgentReport.State.REPLICA && end.isPresent()) {
      json.field("lag", Math.max(0, end.get().lsn() - member.replayed()));
    } else if (!leads) {
      json.field("lag", "unknown");
    }
    json.close('}');
  }

  private static String role(AgentReport standby, Quorum quorum) {
    if (!quorum.contains(standby.name())) {
      return "replica";
    }
    return quorum.standbys().size() == 1 ? "sync_standby" : "quorum_standby";
  }

  private static String stateOf(AgentReport member) {
    return switch (member.state()) {
      case PRIMARY, PROMOTED, BUSY -> "running";
      case REPLICA -> member.streaming() ? "streaming" : "running";
      case STARTING -> "starting";
      case CLONE, REWIND -> "creating replica";
      case INITDB -> "initializing new cluster";
      case HUNG, UNKNOWN -> "unknown";
      case EMPTY, FOREIGN, DEAD -> "stopped";
    };
  }

  /**
   * Each row is the end of a timeline: its number, the LSN, and the reason, time and successor if
   * known.
   */
  Reply history() {
    if (state == null) {
      return Reply.error(Reply.Status.UNAVAILABLE, "raled does not answer this agent");
    }
    JsonLine json = new JsonLine(256).open('[');
    for (int index = Math.max(0, forks.size() - MAX_ROWS); index < forks.size(); index++) {
      Position fork = forks.get(index);
      long next =
          index + 1 < forks.size() ? forks.get(index + 1).timeline() : state.position().timeline();
      json.open('[').raw(Long.toString(fork.timeline())).raw(Long.toString(fork.lsn()));
      changes.stream()
          .filter(change -> change.timeline() == next && change.epochMs() >= 0)
          .findAny()
          .ifPresentOrElse(
              change ->
                  json.string(change.cause().code().word())
                      .string(TIME.format(Instant.ofEpochMilli(change.epochMs())))
                      .string(change.to()),
              () -> json.string("unknown"));
      json.close(']');
    }
    return new Reply(
        Reply.Status.OK, new String(json.close(']').toByteArray(), StandardCharsets.UTF_8) + "\n");
  }
}
