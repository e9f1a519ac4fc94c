package org.rale.pg.rules;

import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.LostData;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.failover.LockContest;
import org.rale.pg.rules.lock.CollationBar;
import org.rale.pg.rules.lock.Criterion;
import org.rale.pg.rules.lock.Eligibility;
import org.rale.pg.rules.lock.LockUpdates;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.Wal;
import org.rale.pg.rules.repair.Grant;
import org.rale.pg.rules.repair.StandbyRecovery;

/**
 * The role of every agent while the keys may be out of date, because the store was restored, forced
 * or emptied (P-11). They then prove nothing about who has the acknowledged commits, so the servers
 * do:
 *
 * <ol>
 *   <li>No server holds the lock. Each becomes a standby without a source, and replays all its WAL.
 *       A delayed standby only reads it.
 *   <li>Each adds the servers and the timelines that the store lacks, and reports its position.
 *   <li>When all have reported, the most advanced one replaces the keys, and is promoted as usual.
 * </ol>
 *
 * <p>If a server can't report, only {@code rale-pg failover} chooses the primary.
 *
 * <p>That command waits for {@code ttl}, and skips 100 timelines that a missing server might have
 * used. The servers listed in {@code DATA.servers} must report too.
 *
 * <p>A site that follows needs no primary. It only waits until each server has had the chance to
 * correct the site's state from its {@code SiteMark} (P-17).
 *
 * <p>The key {@code restored} begins this role. {@code --restore} and {@code --force-new-cluster}
 * write it, and so does an agent whose database the store does not know.
 */
final class Restoring implements AgentRole {
  /** The numbers left to a missing server, which may have been promoted since the backup. */
  private static final long SKIPPED_TIMELINES = 100;

  /** What an administrator writes into the key after restoring the database without rale-pg. */
  private static final String BY_HAND = "database";

  private static final long HANDOVER_MS = 30_000;
  private static final String OUTDATED = "raled was restored or emptied, ";

  private final Outbox out;
  private final JobSlot jobs;
  private final StandbyRecovery recovery;
  private final LockContest contest;
  private final Grant grant;
  private final RosterKeeper roster;

  /** The value of {@link Key#RESTORED}, and when this agent first read it. */
  private String restore = "";

  private long restoreSeenAt;

  /** The revision of {@link Key#POSITION} with which an administrator chose this server. */
  private long chosenAt;

  private boolean positionIsFinal;

  Restoring(Components parts) {
    out = parts.out;
    jobs = parts.jobs;
    recovery = parts.recovery;
    contest = parts.contest;
    grant = parts.grant;
    roster = parts.roster;
  }

  @Override
  public void observe(Observation seen) {
    ClusterState cluster = seen.cluster();
    positionIsFinal = false;
    if (!restore.equals(cluster.get(Key.RESTORED).value())) {
      restore = cluster.get(Key.RESTORED).value();
      restoreSeenAt = seen.now();
      chosenAt = 0;
    }
    long handover = cluster.get(Key.HANDOVER).revision();
    if (cluster.handoverTarget().equals(seen.node()) && handover > revision(seen)) {
      chosenAt = handover;
    }
  }

  /** Returns the value for {@link AgentReport#revoked}. */
  long revoked(Observation seen) {
    return positionIsFinal ? revision(seen) : 0;
  }

  private static long revision(Observation seen) {
    return seen.cluster().get(Key.RESTORED).revision();
  }

  @Override
  public void step(Observation seen) {
    ClusterState cluster = seen.cluster();
    if (cluster.isRestored()) {
      out.pollSoon();
      if (cluster.site().hasNoLeader()) {
        if (!correctKeys(seen)) {
          awaitMarks(seen);
        }
      } else if (!jobs.isReplacingData() && !correctKeys(seen)) {
        jobs.cancel();
        prepareServer(seen);
      }
    } else if (cluster.has(Key.RESTORED)) {
      out.write(seen, Update.NONE.delete(Key.RESTORED));
    } else {
      out.warn("raled has no record of this database, although it belonged to a cluster");
      out.write(
          seen,
          Update.NONE
              .ifUnchanged(cluster, Key.SYSTEM, Key.TIMELINE)
              .put(Key.SYSTEM, roster.get().system())
              .put(Key.RESTORED, seen.node() + "-" + seen.epochMs()));
    }
  }

  /** Returns whether the store had to be corrected. That voids all reports, and any choice. */
  private boolean correctKeys(Observation seen) {
    ClusterState cluster = seen.cluster();
    if (cluster.holder().equals(seen.node())) {
      out.write(seen, LockUpdates.discardLock(seen));
      return true;
    }
    if (seen.isOtherSystem()) {
      return false;
    }
    Update update = Update.NONE;
    for (Map.Entry<String, Address> each : roster.get().servers().entrySet()) {
      if (cluster.server(each.getKey()) == null) {
        KnownServer server = new KnownServer(each.getKey(), each.getValue(), "", Position.ZERO);
        update = update.put(server);
      }
    }
    long highest = Math.max(seen.position().timeline(), seen.data().highestTimeline());
    if (highest > cluster.get(Key.TIMELINE).number()) {
      update = update.put(Key.TIMELINE, highest);
    }
    if (update.changes().isEmpty()) {
      return false;
    }
    out.write(seen, update.ifUnchanged(cluster, Key.TIMELINE).put(Key.RESTORED, restore));
    return true;
  }

  /**
   * The positions in the backup may belong to a history that the site has given up, and a server
   * that is being cloned has a mark too. So no WAL is compared.
   */
  private void awaitMarks(Observation seen) {
    ClusterState cluster = seen.cluster();
    positionIsFinal = !seen.writable();
    Set<String> silent = silentServers(seen);
    if (isChosen(seen)) {
      force(seen);
    } else if (silent.isEmpty()) {
      out.write(seen, replacement(seen, cluster.get(Key.TIMELINE).number()).delete(Key.POSITION));
    } else {
      recovery.startWithoutSource(seen);
      if (!silent.contains(seen.node())) {
        out.report(
            ProblemCode.STORE_RESTORE_BLOCKED,
            OUTDATED
                + "so any server may know of a later switch of sites: waiting for "
                + String.join(", ", silent),
            "if they are lost, run rale-pg failover --to %s, which promotes no server while the site follows"
                .formatted(seen.node()));
      }
    }
  }

  private static Set<String> silentServers(Observation seen) {
    Set<String> silent = new TreeSet<>();
    seen.cluster().servers().forEach(server -> silent.add(server.name()));
    for (AgentReport member : seen.cluster().members()) {
      if (member.revoked() == revision(seen)) {
        silent.remove(member.name());
      } else {
        silent.add(member.name());
      }
    }
    return silent;
  }

  private boolean isChosen(Observation seen) {
    return chosenAt > revision(seen) && chosenAt == seen.cluster().get(Key.POSITION).revision();
  }

  private void prepareServer(Observation seen) {
    if (seen.paused()) {
      out.report(
          ProblemCode.BLOCKED_BY_MAINTENANCE,
          OUTDATED + "and no server is promoted during maintenance",
          "run rale-pg resume");
      return;
    }
    switch (seen.server()) {
      case Server.Foreign(String problem) ->
          out.report(ProblemCode.INVALID_DATA_DIRECTORY, problem);
      case Server _ when seen.isOtherSystem() ->
          out.report(
              ProblemCode.SYSTEM_ID_MISMATCH,
              Eligibility.otherSystem(seen),
              "if raled's backup predates a pg_upgrade, run rale-pg adopt here");
      case Server.Empty _ -> reportNoData(seen);
      case Server _ when seen.data().role() == Data.Role.HALF_REWOUND -> reportNoData(seen);
      case Server _ when seen.data().role() == Data.Role.RESET && isChosen(seen) -> force(seen);
      case Server _ when recovery.holdsAfterReset(seen) -> {}
      case Server.Stopped _ -> recovery.start(seen, null);
      case Server.Standby standby -> compete(seen, standby);
      case Server.Primary _, Server.Unavailable _, Server.Undecided _ ->
          recovery.awaitSession(seen, contest.vacantSince());
    }
  }

  private void reportNoData(Observation seen) {
    out.report(
        ProblemCode.NO_CLONE_SOURCE,
        OUTDATED + "and this server has no usable data",
        LostData.hint(seen.cluster(), seen.node()));
  }

  private void compete(Observation seen, Server.Standby standby) {
    // The timeline of a promotion by hand may be the highest, and yet lack acknowledged commits.
    boolean byHand = seen.data().role() == Data.Role.UNMANAGED;
    grant.set(seen, standby, 0);
    // The replayed position of a delayed standby says nothing about the commits that it has.
    boolean endIsKnown =
        !standby.delayed() || standby.walEnd() != 0 || standby.upstream().detached();
    // A database that was restored by hand may begin its timeline before the promotion.
    boolean strayed =
        !restore.equals(BY_HAND) && hasFollowedOtherSite(seen.cluster(), seen.data().wal());
    positionIsFinal = recovery.detach(seen, standby) && endIsKnown && !byHand && !strayed;
    Position own = new Position(seen.position().timeline(), standby.replayable());
    if (isChosen(seen)) {
      force(seen);
    } else if (byHand) {
      out.report(
          ProblemCode.PROMOTED_MANUALLY,
          OUTDATED
              + "and this server accepted writes without an agent, so its WAL cannot be compared",
          "choose the primary with rale-pg failover --to NODE");
    } else if (strayed) {
      out.report(
          ProblemCode.STORE_RESTORE_BLOCKED,
          OUTDATED
              + "and this server has followed the other site since this one was promoted, so its"
              + " WAL lacks this site's commits",
          "choose another server as the primary with rale-pg failover --to NODE");
    } else if (positionIsFinal) {
      compare(seen, own);
    } else if (standby.replay() == Server.Replay.PAUSED) {
      out.report(
          ProblemCode.STORE_RESTORE_BLOCKED,
          OUTDATED + "and this server must replay its WAL",
          "run select pg_wal_replay_resume()");
    } else {
      out.reportQuietly(
          Problem.of(
              ProblemCode.STORE_RESTORED, OUTDATED + "and this server is still replaying WAL"));
    }
  }

  /**
   * Returns whether this server has missed its site's promotion, and has since got a timeline of
   * the other site that is higher than one of this site's. It would win the comparison.
   */
  static boolean hasFollowedOtherSite(ClusterState cluster, Wal wal) {
    Site site = cluster.site();
    if (site.hasBegun(wal.end().timeline())
        || wal.forks().stream().anyMatch(fork -> site.hasBegun(fork.timeline()))) {
      return false;
    }
    return Stream.concat(
            cluster.members().stream().map(AgentReport::timeline),
            cluster.servers().stream().map(server -> server.acknowledged().timeline()))
        .anyMatch(timeline -> site.hasBegun(timeline) && timeline < wal.end().timeline());
  }

  private void compare(Observation seen, Position own) {
    ClusterState cluster = seen.cluster();
    Set<String> silent = silentServers(seen);
    Position needed = Position.ZERO;
    for (KnownServer server : cluster.servers()) {
      needed = later(needed, server.acknowledged());
    }
    AgentReport best = null;
    for (AgentReport member : cluster.members()) {
      if (member.revoked() != revision(seen)) {
        continue;
      }
      needed = later(needed, replayed(member));
      if (member.mayTakeOver() && (best == null || precedes(seen, member, best))) {
        best = member;
      }
    }
    String command = "rale-pg failover --to " + (best == null ? "NODE" : best.name());
    if (silent.contains(seen.node())) {
      out.reportQuietly(
          Problem.of(
              ProblemCode.STORE_RESTORED, OUTDATED + "and the servers are comparing their WAL"));
    } else if (!silent.isEmpty()) {
      out.report(
          ProblemCode.STORE_RESTORE_BLOCKED,
          OUTDATED
              + "so any server may have the latest commits: waiting for "
              + String.join(", ", silent),
          "if their data is lost, run " + command);
    } else if (CollationBar.bars(seen)
        && (best == null || best.name().equals(seen.node()) || needed.isAfter(replayed(best)))) {
      CollationBar.obstacle(seen).ifPresent(out::report);
    } else if (best == null || needed.isAfter(replayed(best))) {
      out.report(
          ProblemCode.STORE_RESTORE_BLOCKED,
          OUTDATED + "and no server that may lead has the WAL up to " + needed,
          "on a server that has it, "
              + Policy.TO_LET_LEAD
              + "; or accept the loss with "
              + command);
    } else if (best.name().equals(seen.node()) && !needed.isAfter(own)) {
      out.info("of all servers, this one has the most WAL: up to " + own);
      out.write(
          seen,
          replacement(seen, cluster.get(Key.TIMELINE).number())
              .put(Key.POSITION, own.encode())
              .put(CollationBar.record(seen, own)));
    } else {
      out.report(
          ProblemCode.WAITING_FOR_OTHER_SERVER,
          best.name() + " has at least as much WAL, and takes precedence");
    }
  }

  private static Position replayed(AgentReport member) {
    return new Position(member.timeline(), member.replayed());
  }

  private static Position later(Position one, Position other) {
    return one.isAfter(other) ? one : other;
  }

  /** Among equals, a delayed standby keeps its delay, and the primary of the backup its role. */
  private boolean precedes(Observation seen, AgentReport member, AgentReport other) {
    int order = replayed(member).compareTo(replayed(other));
    if (order == 0
        && member.delayed() != other.delayed()
        && !Criterion.hasOlderRanking(seen.cluster())) {
      return other.delayed();
    }
    return order > 0 || (order == 0 && member.name().equals(seen.cluster().lastHolder()));
  }

  private void force(Observation seen) {
    // A missing server may still be the primary, on a lease that this store does not know.
    if (seen.since(restoreSeenAt) < seen.policy().ttlMs()) {
      out.report(
          ProblemCode.STORE_RESTORED,
          OUTDATED + "so the promotion waits until any earlier lock has expired");
    } else {
      out.write(
          seen, replacement(seen, seen.cluster().get(Key.TIMELINE).number() + SKIPPED_TIMELINES));
    }
  }

  /**
   * Returns the update after which only this server can be promoted, beyond this timeline. It is
   * unknown what the earlier ones acknowledged, so a server that has diverged keeps its data.
   */
  private Update replacement(Observation seen, long timeline) {
    ClusterState cluster = seen.cluster();
    ChangeCause cause =
        restore.equals(BY_HAND)
            ? ChangeCause.DATABASE_RESTORED
            : new ChangeCause(ChangeCause.Code.STORE_RESTORED, "raled was restored or emptied");
    Update update = LockUpdates.endRestore(seen, HANDOVER_MS);
    if (cluster.site().isChoosing()) {
      // A new revision keeps the election from taking the reports of this role for its own.
      update = update.put(Key.SITE, cluster.get(Key.SITE).value());
    } else if (cluster.site().state().writes() && restore.equals(BY_HAND)) {
      // The other site keeps the former database until an administrator asks for this one (P-21).
      Site site = cluster.site();
      update = update.put(Key.SITE, site.withRestoredOn(site.timelineAfter(timeline)).encode());
    }
    return update
        .delete(Key.SWITCHOVER)
        .delete(Key.ARCHIVE_BACKLOG)
        .put(Key.REASON, cause.encode(cluster.get(Key.LAST).revision()))
        .put(Key.TIMELINE, timeline)
        .put(Key.ABANDONED, timeline);
  }
}
