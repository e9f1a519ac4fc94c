package org.rale.pg.rules;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.AgentSiteView;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.LostData;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Site;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.failover.FastFailover;
import org.rale.pg.rules.lock.Criterion;
import org.rale.pg.rules.lock.Eligibility;
import org.rale.pg.rules.lock.LockUpdates;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.repair.StandbyRecovery;
import org.rale.pg.rules.sites.Sites;

/**
 * Chooses the first primary of a site that has been promoted (P-18). The keys say nothing about who
 * has which WAL, so each server stops receiving and reports its position. The most advanced one
 * then reserves the lock for itself, and is promoted as usual.
 *
 * <p>A server whose agent does not run is left out. {@code rale-pg site promote} has either checked
 * that all servers have the required WAL, or named the missing ones before it was forced.
 */
final class SiteElection {

  /** How long to wait for a server that is not known to have more WAL. */
  private static final long PATIENCE_MS = 10_000;

  private static final long HANDOVER_MS = 30_000;

  /**
   * A server that still has the history of a drill is on a higher timeline than a server that has
   * followed the other site since. So the WAL of the other site counts first, unless no server has
   * followed it since the demotion.
   */
  private static final Comparator<AgentReport> BY_WAL =
      Comparator.comparing(SiteElection::receivedBy).thenComparing(AgentReport::position);

  private final Outbox out;
  private final JobSlot jobs;
  private final StandbyRecovery recovery;
  private final FastFailover failover;
  private final Sites sites;

  /** The revision of {@link Key#SITE}, and when this agent first read it. */
  private long revision;

  private long since;
  private boolean positionIsFinal;

  SiteElection(Components parts) {
    out = parts.out;
    jobs = parts.jobs;
    recovery = parts.recovery;
    failover = parts.failover;
    sites = parts.sites;
  }

  void observe(Observation seen) {
    positionIsFinal = false;
    if (revision != seen.cluster().get(Key.SITE).revision() || seen.cluster().has(Key.PRIMARY)) {
      revision = seen.cluster().get(Key.SITE).revision();
      since = seen.now();
    }
  }

  /** Returns the value for {@link AgentReport#revoked}. */
  long revoked() {
    return positionIsFinal ? revision : 0;
  }

  /** Returns the value for {@link AgentSiteView#received}. */
  static Position received(Observation seen) {
    Site site = seen.cluster().site();
    if (!site.isChoosing() || seen.isOtherSystem()) {
      return Position.ZERO;
    }
    if (!site.followed()) {
      return ownHistory(seen, site);
    }
    if (seen.data().role() == Data.Role.UNMANAGED) {
      // A promotion by hand may have taken a number of the other site.
      return Position.ZERO;
    }
    Pairing pairing = site.pairing();
    Position received = Position.ZERO;
    for (Position fork : seen.data().wal().forks()) {
      received = pairing.ownsTimeline(fork.timeline()) ? received : fork;
    }
    return pairing.ownsTimeline(seen.position().timeline()) ? received : seen.position();
  }

  /** A timeline that was begun by hand is higher than the last primary's, but lacks its commits. */
  private static Position ownHistory(Observation seen, Site site) {
    List<Position> forks = seen.data().wal().forks();
    long timeline = seen.position().timeline();
    // A primary that was only started by hand is still on the timeline that has its commits.
    KnownServer self = seen.cluster().server(seen.node());
    boolean served = self != null && self.acknowledged().timeline() == timeline;
    boolean byHand =
        seen.data().role() == Data.Role.UNMANAGED
            && !forks.isEmpty()
            && !served
            && timeline != site.restoredOn();
    return byHand ? forks.getLast() : seen.position();
  }

  private static Position receivedBy(AgentReport member) {
    AgentSiteView status = member.agent().site();
    return status == null ? Position.ZERO : status.received();
  }

  void step(Observation seen) {
    out.pollSoon();
    if (jobs.isReplacingData()) {
      // Unlike a rewind, such a clone has left the old data whole, and they may be the best.
      if (jobs.current() instanceof Job.Clone clone && !clone.overwrites()) {
        jobs.cancel();
      }
      return;
    }
    jobs.cancel();
    if (seen.paused()) {
      out.report(
          ProblemCode.BLOCKED_BY_MAINTENANCE,
          "the site was promoted, but no server is promoted during maintenance",
          "run rale-pg resume");
      return;
    }
    switch (seen.server()) {
      case Server.Foreign(String problem) ->
          out.report(ProblemCode.INVALID_DATA_DIRECTORY, problem);
      case Server _ when seen.isOtherSystem() ->
          out.report(ProblemCode.SYSTEM_ID_MISMATCH, Eligibility.otherSystem(seen));
      case Server.Empty _ -> reportNoData(seen);
      case Server _ when seen.data().role() == Data.Role.HALF_REWOUND -> reportNoData(seen);
      case Server.Stopped _ -> recovery.start(seen, null);
      case Server.Standby standby -> compete(seen, standby);
      case Server.Primary _, Server.Unavailable _, Server.Undecided _ ->
          recovery.awaitSession(seen, since);
    }
  }

  private void reportNoData(Observation seen) {
    out.report(
        ProblemCode.NO_CLONE_SOURCE,
        "the site was promoted, but this server has no usable data",
        LostData.hint(seen.cluster(), seen.node()));
  }

  private void compete(Observation seen, Server.Standby standby) {
    // After a demotion that was taken back, the last primary may still rely on this standby's
    // grant.
    boolean withdrawn = failover.hasWithdrawn(seen, standby);
    if (!recovery.detach(seen, standby)
        || !withdrawn
        || !sites.isMarked()
        || sites.drill.needsRestart(seen)) {
      out.reportQuietly(
          standby.replay() == Server.Replay.PAUSED
              ? Problem.of(
                  ProblemCode.REPLAY_PAUSED,
                  "the site was promoted, and this server must replay its WAL",
                  "run select pg_wal_replay_resume()")
              : Problem.of(
                  ProblemCode.WAITING_FOR_REPLAY,
                  "the site was promoted, and this server is still replaying WAL"));
      return;
    }
    Position required = Objects.requireNonNull(seen.cluster().site().required());
    if (!seen.data().wal().includes(required)) {
      out.report(
          ProblemCode.MISSING_WAL,
          "this server may not be promoted: it lacks the other site's WAL up to " + required,
          "start a server that has this WAL, or accept the loss with rale-pg site promote --force");
      return;
    }
    positionIsFinal = true;
    if (!out.hasActed()) {
      choose(seen, standby);
    }
  }

  private void choose(Observation seen, Server.Standby standby) {
    ClusterState cluster = seen.cluster();
    List<AgentReport> candidates = cluster.members().stream().filter(AgentReport::mayLead).toList();
    List<AgentReport> reported =
        candidates.stream().filter(member -> member.revoked() == revision).toList();
    if (reported.isEmpty()) {
      if (!seen.policy().mayLead()) {
        out.report(
            ProblemCode.MAY_LEAD_OFF,
            "the site was promoted, but may_lead is off here",
            "start another server, or " + Policy.TO_LET_LEAD);
      }
      return;
    }
    AgentReport best =
        Criterion.highest(BY_WAL)
            .then(Criterion.amongEquals(seen.cluster()))
            .best(reported)
            .getFirst();
    Optional<AgentReport> awaited =
        candidates.stream().filter(member -> isAwaited(seen, member, best)).findFirst();
    if (awaited.isPresent() && awaited.get().name().equals(seen.node())) {
      // This server's own report is on its way to the store.
      return;
    }
    if (awaited.isPresent()) {
      out.reportQuietly(
          Problem.of(
              ProblemCode.WAITING_FOR_OTHER_SERVER,
              "the site was promoted: waiting for %s, which may have more WAL"
                  .formatted(awaited.get().name()),
              // A server that is only a moment late must not be stopped.
              seen.since(since) < PATIENCE_MS
                  ? ""
                  : "to go on without that WAL, stop the agent of " + awaited.get().name()));
    } else if (best.name().equals(seen.node())) {
      Position replayed = new Position(seen.position().timeline(), standby.replayed());
      out.info("the site was promoted, and this server has the most WAL: up to " + seen.position());
      out.write(seen, LockUpdates.openSite(seen, replayed, HANDOVER_MS));
    }
  }

  private boolean isAwaited(Observation seen, AgentReport member, AgentReport best) {
    Problem problem = member.agent().problem();
    if (member.revoked() == revision
        || (problem != null && problem.code() == ProblemCode.SYSTEM_ID_MISMATCH)) {
      return false;
    }
    boolean early = seen.since(since) < PATIENCE_MS;
    return switch (member.state()) {
      case EMPTY, FOREIGN, INITDB, UNKNOWN -> false;
      case DEAD, HUNG, CLONE, REWIND, BUSY, PROMOTED, PRIMARY -> early;
      case STARTING, REPLICA ->
          // With the required WAL on the best server, nothing can be lost.
          early || (isForced(seen) && BY_WAL.compare(member, best) > 0);
    };
  }

  private static boolean isForced(Observation seen) {
    return Position.ZERO.equals(seen.cluster().site().required());
  }
}
