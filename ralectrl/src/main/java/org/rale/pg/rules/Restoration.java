package org.rale.pg.rules;

import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.rale.postgres.Address;
import org.rale.postgres.ChangeCause;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Entry;
import org.rale.postgres.Key;
import org.rale.postgres.KnownServer;
import org.rale.postgres.Member;
import org.rale.postgres.Position;
import org.rale.postgres.Problem;
import org.rale.postgres.ProblemCode;
import org.rale.postgres.Quorum;
import org.rale.postgres.Roster;
import org.rale.postgres.Update;

/**
 * What an agent does while the keys may be out of date, because the store was restored, forced or
 * emptied. They then prove nothing about who has the acknowledged commits, so the servers do:
 *
 * <ol>
 *   <li>No server holds the lock. Each becomes a standby without a source, and replays all its WAL.
 *   <li>Each adds the servers and the timelines that the store lacks, and reports its position.
 *   <li>When all have reported, the most advanced one replaces the keys, and is promoted as usual.
 * </ol>
 *
 * <p>If a server can't report, only {@code rale-pg failover} chooses the primary.
 */
final class Restoration {
  /** The numbers left to a missing server, which may have been promoted since the backup. */
  private static final long SKIPPED_TIMELINES = 100;

  private static final long HANDOVER_MS = 30_000;
  private static final String OUTDATED = "raled was restored or emptied, ";

  private final Context c;
  private final Recovery recovery;
  private final Takeover takeover;
  private final Candidate candidate;
  private Roster roster;

  /** The value of {@link Key#RESTORED}, and when this agent first read it. */
  private String restore = "";

  private long restoreSeenAt;

  /** The revision of {@link Key#POSITION} with which an administrator chose this server. */
  private long chosenAt;

  private boolean positionIsFinal;

  Restoration(Context c, Recovery recovery, Takeover takeover, Candidate candidate, Roster roster) {
    this.c = c;
    this.recovery = recovery;
    this.takeover = takeover;
    this.candidate = candidate;
    this.roster = roster;
  }

  void observe() {
    ClusterState cluster = c.cluster;
    positionIsFinal = false;
    if (!restore.equals(cluster.get(Key.RESTORED).value())) {
      restore = cluster.get(Key.RESTORED).value();
      restoreSeenAt = c.now;
      chosenAt = 0;
    }
    Entry handover = cluster.get(Key.HANDOVER);
    if (c.cluster.handoverTarget().equals(c.node()) && handover.revision() > revision()) {
      chosenAt = handover.revision();
    }
    Roster next = Eligibility.isOtherSystem(c) ? roster : roster.updatedBy(cluster);
    if (!next.equals(roster)) {
      roster = next;
      c.emit(new Action.Remember(next));
    }
  }

  /** Returns the value for {@link Member#revoked}. */
  long revoked() {
    return positionIsFinal ? revision() : 0;
  }

  private long revision() {
    return c.cluster.get(Key.RESTORED).revision();
  }

  /** Returns whether the keys can't be relied on, so that nothing else may be decided. */
  boolean step() {
    ClusterState cluster = c.cluster;
    if (cluster.isRestored()) {
      c.hurry();
      if (!c.replacingData() && !correctKeys()) {
        c.cancel();
        attendToServer();
      }
    } else if (cluster.has(Key.RESTORED)) {
      c.write(Update.NONE.delete(Key.RESTORED));
    } else if (cluster.knowsNoDatabase() && isOnRoster()) {
      c.log("raled has no record of this database, although it belonged to a cluster");
      c.write(
          Update.NONE
              .ifUnchanged(cluster, Key.SYSTEM, Key.TIMELINE)
              .put(Key.SYSTEM, roster.system())
              .put(Key.RESTORED, c.node() + "-" + c.epochMs));
    } else {
      return false;
    }
    return true;
  }

  private boolean isOnRoster() {
    return !roster.system().isEmpty() && roster.system().equals(c.data().system());
  }

  /** Returns whether the store had to be corrected. That voids all reports, and any choice. */
  private boolean correctKeys() {
    ClusterState cluster = c.cluster;
    if (cluster.holder().equals(c.node())) {
      c.write(c.asHolder().delete(Key.PRIMARY));
      return true;
    }
    if (Eligibility.isOtherSystem(c)) {
      return false;
    }
    Update update = Update.NONE;
    for (Map.Entry<String, Address> each : roster.servers().entrySet()) {
      if (cluster.server(each.getKey()) == null) {
        KnownServer server = new KnownServer(each.getKey(), each.getValue(), Position.ZERO);
        update = update.put(server);
      }
    }
    long highest = Math.max(c.position().timeline(), c.data().highestTimeline());
    if (highest > cluster.get(Key.TIMELINE).number()) {
      update = update.put(Key.TIMELINE, highest);
    }
    if (update.changes().isEmpty()) {
      return false;
    }
    c.write(update.ifUnchanged(cluster, Key.TIMELINE).put(Key.RESTORED, restore));
    return true;
  }

  private void attendToServer() {
    Server server = c.server();
    if (c.paused()) {
      c.tell(
          ProblemCode.BLOCKED_BY_MAINTENANCE,
          OUTDATED + "and no server is promoted during maintenance",
          "run rale-pg resume");
    } else if (server instanceof Server.Foreign foreign) {
      c.tell(ProblemCode.INVALID_DATA_DIRECTORY, foreign.problem());
    } else if (Eligibility.isOtherSystem(c)) {
      c.tell(
          ProblemCode.SYSTEM_ID_MISMATCH,
          Eligibility.otherSystem(c),
          "if raled's backup predates a pg_upgrade, run rale-pg adopt here");
    } else if (server instanceof Server.Empty || c.data().role() == Data.Role.HALF_REWOUND) {
      c.tell(
          ProblemCode.NO_CLONE_SOURCE,
          OUTDATED + "and this server has no usable data",
          "start a server that has the data");
    } else if (server instanceof Server.Stopped) {
      recovery.start(null);
    } else if (server instanceof Server.Standby standby) {
      stand(standby);
    } else {
      candidate.awaitSession();
    }
  }

  private void stand(Server.Standby standby) {
    // The timeline of a promotion by hand may be the highest, and yet lack acknowledged commits.
    boolean byHand = c.data().role() == Data.Role.UNMANAGED;
    positionIsFinal = takeover.isolate(standby) && !byHand;
    Position own = new Position(c.position().timeline(), standby.replayed());
    if (chosenAt > revision() && chosenAt == c.cluster.get(Key.POSITION).revision()) {
      force();
    } else if (byHand) {
      c.tell(
          ProblemCode.PROMOTED_MANUALLY,
          OUTDATED
              + "and this server accepted writes without an agent, so its WAL cannot be compared",
          "choose the primary with rale-pg failover --to NODE");
    } else if (positionIsFinal) {
      compare(own);
    } else if (standby.replay() == Server.Replay.PAUSED) {
      c.tell(
          ProblemCode.STORE_RESTORE_BLOCKED,
          OUTDATED + "and this server must replay its WAL",
          "run select pg_wal_replay_resume()");
    } else {
      c.problem =
          Problem.of(
              ProblemCode.STORE_RESTORED, OUTDATED + "and this server is still replaying WAL");
    }
  }

  private void compare(Position own) {
    ClusterState cluster = c.cluster;
    Set<String> silent = new TreeSet<>();
    Position needed = Position.ZERO;
    for (KnownServer server : cluster.servers()) {
      silent.add(server.name());
      needed = later(needed, server.acknowledged());
    }
    Member best = null;
    for (Member member : cluster.members()) {
      if (member.revoked() != revision()) {
        silent.add(member.name());
        continue;
      }
      silent.remove(member.name());
      needed = later(needed, replayed(member));
      if (member.mayLead() && (best == null || precedes(member, best))) {
        best = member;
      }
    }
    String command = "rale-pg failover --to " + (best == null ? "NODE" : best.name());
    if (silent.contains(c.node())) {
      c.problem =
          Problem.of(
              ProblemCode.STORE_RESTORED, OUTDATED + "and the servers are comparing their WAL");
    } else if (!silent.isEmpty()) {
      c.tell(
          ProblemCode.STORE_RESTORE_BLOCKED,
          OUTDATED
              + "so any server may have the latest commits: waiting for "
              + String.join(", ", silent),
          "if their data is lost, run " + command);
    } else if (best == null || needed.isAfter(replayed(best))) {
      c.tell(
          ProblemCode.STORE_RESTORE_BLOCKED,
          OUTDATED + "and no server that may lead has the WAL up to " + needed,
          "turn may_lead on for a server that has it, or accept the loss with " + command);
    } else if (best.name().equals(c.node()) && !needed.isAfter(own)) {
      c.log("of all servers, this one has the most WAL: up to " + own);
      KnownServer self = new KnownServer(c.node(), c.policy.address(), own);
      c.write(
          replacement(cluster.get(Key.TIMELINE).number())
              .put(Key.POSITION, own.encode())
              .put(self));
    } else {
      c.tell(
          ProblemCode.WAITING_FOR_OTHER_SERVER,
          best.name() + " has at least as much WAL, and takes precedence");
    }
  }

  private static Position replayed(Member member) {
    return new Position(member.timeline(), member.replayed());
  }

  private static Position later(Position one, Position other) {
    return one.isAfter(other) ? one : other;
  }

  /** Among equals, the primary of the backup keeps its role. */
  private boolean precedes(Member member, Member other) {
    int order = replayed(member).compareTo(replayed(other));
    return order > 0 || (order == 0 && member.name().equals(c.cluster.lastHolder()));
  }

  private void force() {
    // A missing server may still be the primary, on a lease that this store does not know.
    if (c.now - restoreSeenAt < c.policy.ttlMs()) {
      c.tell(
          ProblemCode.STORE_RESTORED,
          OUTDATED + "so the promotion waits until any earlier lock has expired");
    } else {
      c.write(replacement(c.cluster.get(Key.TIMELINE).number() + SKIPPED_TIMELINES));
    }
  }

  /**
   * Returns the update after which only this server can be promoted, beyond this timeline. It is
   * unknown what the earlier ones acknowledged, so a server that has diverged keeps its data.
   */
  private Update replacement(long timeline) {
    ClusterState cluster = c.cluster;
    ChangeCause cause =
        new ChangeCause(ChangeCause.Code.STORE_RESTORED, "raled was restored or emptied");
    return Update.NONE
        .ifUnchanged(cluster, Key.TIMELINE, Key.POSITION, Key.PAUSE, Key.SYSTEM)
        .delete(Key.RESTORED)
        .delete(Key.PRIMARY)
        .delete(Key.SUSPECT)
        .delete(Key.SWITCHOVER)
        .put(Key.REASON, cause.encode(cluster.get(Key.LAST).revision()))
        .put(Key.TIMELINE, timeline)
        .put(Key.ABANDONED, timeline)
        .put(Key.SYNC, Quorum.NONE.encode(c.node(), 0))
        .putFor(Key.HANDOVER, c.node(), HANDOVER_MS);
  }
}
