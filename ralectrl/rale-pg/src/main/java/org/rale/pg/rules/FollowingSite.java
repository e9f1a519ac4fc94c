package org.rale.pg.rules;

import java.util.Comparator;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Incident;
import org.rale.agentkeys.IncidentLog;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.health.Shutdown;
import org.rale.pg.rules.health.ShutdownPreparation;
import org.rale.pg.rules.lock.LockUpdates;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.repair.CloneRequest;
import org.rale.pg.rules.repair.Grant;
import org.rale.pg.rules.repair.RejoinDecision;
import org.rale.pg.rules.repair.Repair;
import org.rale.pg.rules.repair.StandbyRecovery;
import org.rale.pg.rules.repair.Upstream;
import org.rale.pg.rules.sites.SiteFollowers;
import org.rale.pg.rules.sites.SiteReplies;
import org.rale.pg.rules.sites.Sites;

/**
 * The role of every agent while its site follows the other one (P-17, P-18). No server takes the
 * lock meanwhile.
 *
 * <ol>
 *   <li>The last primary shuts down, releases the lock, and starts again as a standby.
 *   <li>Each server follows the other site's primary, in the same way as a {@link Follower}. While
 *       there is none, it fetches any further WAL from that site's standbys.
 *   <li>After {@code rale-pg site promote}, a {@link SiteElection} chooses the first primary.
 * </ol>
 */
final class FollowingSite implements AgentRole {

  private static final long CHECKPOINT_MS = 30_000;

  private final Outbox out;
  private final PrimaryLock lock;
  private final JobSlot jobs;
  private final Shutdown shutdown;
  private final StandbyRecovery recovery;
  private final Grant grant;
  private final Repair repair;
  private final Sites sites;
  private final Follower follower;
  private final SiteElection election;
  private final ShutdownPreparation preparation;
  private final long since;

  /** The previous role, if that was the leader's. */
  private final @Nullable Leader leader;

  FollowingSite(Components parts, Observation seen, @Nullable Leader leader) {
    out = parts.out;
    lock = parts.lock;
    jobs = parts.jobs;
    shutdown = parts.shutdown;
    recovery = parts.recovery;
    grant = parts.grant;
    repair = parts.repair;
    sites = parts.sites;
    follower = new Follower(parts, seen);
    election = new SiteElection(parts);
    preparation = new ShutdownPreparation(out, jobs);
    since = seen.now();
    this.leader = leader;
  }

  SiteElection election() {
    return election;
  }

  @Override
  public boolean isFollowing() {
    return follower.isFollowing();
  }

  @Override
  public String phase() {
    return sites.site().isChoosing() ? "choosing" : follower.phase();
  }

  @Override
  public void observe(Observation seen) {
    follower.observe(seen);
    election.observe(seen);
  }

  @Override
  public void step(Observation seen) {
    ClusterState cluster = seen.cluster();
    if (lock.isOwned(seen)) {
      stepDown(seen);
    } else if (lock.leftBehind(seen)) {
      out.write(seen, LockUpdates.discardLock(seen));
    } else if (cluster.has(Key.PRIMARY)) {
      // Until then, commits and the short lease may depend on this standby.
      out.pollSoon();
      out.report(
          ProblemCode.WAITING_FOR_OTHER_SERVER,
          "the site was demoted: waiting for " + cluster.holder() + " to stop");
    } else if (cluster.site().isChoosing()) {
      election.step(seen);
    } else if (!LockUpdates.isLeftToOtherSite(cluster)) {
      out.write(seen, LockUpdates.leaveToOtherSite(cluster));
    } else {
      if (seen.server() instanceof Server.Standby standby && !jobs.isReplacingData()) {
        grant.set(seen, standby, 0);
      }
      if (!out.hasActed()) {
        sites.primary(seen).ifPresentOrElse(primary -> follow(seen, primary), () -> await(seen));
      }
      if (!out.hasActed()) {
        enlist(seen);
      }
    }
  }

  /** Records that a drill may begin without this server. */
  void enlist(Observation seen) {
    ClusterState cluster = seen.cluster();
    if (cluster.server(seen.node()) != null
        && !SiteFollowers.of(cluster).has(seen.node())
        && !mayHaveLocalSource(seen)) {
      out.write(seen, SiteFollowers.adding(seen.node(), cluster));
    }
  }

  private boolean mayHaveLocalSource(Observation seen) {
    if (jobs.current() instanceof Job.OfRepair job) {
      return !sites.other().has(job.source());
    } else if (seen.server() instanceof Server.Standby standby) {
      Address source = standby.vitals().source();
      return source == null
          ? !standby.upstream().disconnected() || standby.upstream().sourceInFile()
          : !sites.other().has(source);
    }
    // Each start replaces the source.
    return seen.running();
  }

  /** Shuts down cleanly, so that the servers of both sites get all WAL and need no rewind. */
  private void stepDown(Observation seen) {
    out.pollSoon();
    if (leader != null
        && leader.isServing(seen)
        && seen.since(since) < CHECKPOINT_MS
        && !preparation.step(seen, /* leavesBacklog= */ false)) {
      if (!out.hasActed()) {
        leader.keepCommitsFlowing(seen);
      }
      return;
    }
    jobs.cancel();
    if (seen.running()) {
      shutdown.beginDemotion(seen);
    } else {
      ChangeCause cause =
          sites.drill.isConfined() ? ChangeCause.DRILL_ENDED : ChangeCause.SITE_DEMOTED;
      Update release = LockUpdates.releaseLock(seen, cause);
      Incident demotion =
          new Incident(
              Incident.Kind.OUTAGE,
              seen.epochMs(),
              Text.UNKNOWN,
              false,
              seen.node(),
              seen.position().timeline(),
              cause);
      out.write(seen, IncidentLog.of(seen.cluster()).add(release, demotion));
    }
  }

  private void follow(Observation seen, SiteReply.Answer primary) {
    ClusterState cluster = seen.cluster();
    ServerReport report = primary.report();
    if (!sites.isMarked() || !sites.hasRecorded(seen, report.site())) {
      out.pollSoon();
    } else if (!jobs.isReplacingData() && hasFormerDatabase(seen, report)) {
      keepFormerDatabase(seen, report);
    } else if (!report.system().equals(cluster.system())) {
      takeOtherDatabase(seen, primary);
    } else if (!cluster.site().followed()) {
      out.write(seen, Update.NONE.put(Key.SITE, cluster.site().havingFollowed().encode()));
    } else if (report.abandoned() > cluster.get(Key.ABANDONED).number()) {
      // The key makes a server that is ahead keep its data (P-07).
      out.write(
          seen,
          Update.NONE.ifUnchanged(cluster, Key.ABANDONED).put(Key.ABANDONED, report.abandoned()));
    } else {
      follower.follow(seen, Upstream.atOtherSite(primary));
    }
  }

  /** The former database stays the site's until a server has the new one, and could be promoted. */
  private void takeOtherDatabase(Observation seen, SiteReply.Answer primary) {
    Upstream source = Upstream.atOtherSite(primary);
    if (primary.report().system().equals(seen.data().system())) {
      out.write(seen, LockUpdates.followOtherDatabase(seen.cluster(), primary.report()));
    } else if (!repair.step(seen, source)) {
      repair.replace(seen, source, RejoinDecision.forOtherDatabase());
    }
  }

  /**
   * Returns whether the other site has replaced its database, and no administrator has asked for
   * the new one here. This site may have the last copy of the former data (P-21).
   */
  private boolean hasFormerDatabase(Observation seen, ServerReport primary) {
    if (seen.report().reinit()) {
      return false;
    }
    if (!primary.system().equals(seen.cluster().system())
        && !primary.system().equals(seen.data().system())) {
      // Once the store names the new database, no server can be promoted with the former one.
      return !(seen.server() instanceof Server.Empty)
          || !seen.cluster().missing().isEmpty()
          || seen.cluster().members().stream()
              .anyMatch(each -> each.state() != AgentReport.State.EMPTY);
    }
    if (seen.data().system().isEmpty() || seen.data().role() == Data.Role.HALF_REWOUND) {
      return false;
    }
    // Reset data show no timeline, and their clone keeps them anyway.
    return !primary.system().equals(seen.data().system())
        || (primary.restoredOn() != 0
            && seen.data().role() != Data.Role.RESET
            && seen.data().wal().endOn(primary.restoredOn()) == 0);
  }

  private void keepFormerDatabase(Observation seen, ServerReport primary) {
    boolean restored = primary.system().equals(seen.data().system());
    out.report(
        ProblemCode.SITE_DATABASE_REPLACED,
        "the database of the other site was "
            + (restored ? "restored" : "upgraded or replaced")
            + ", and this server keeps the former one",
        (restored ? "" : "install the same PostgreSQL here and set bin_directory; ")
            + "to follow again, run rale-pg reinit here, which keeps the old data");
    jobs.cancel();
    repair.forgetPrimary();
    if (seen.server() instanceof Server.Standby standby) {
      recovery.detach(seen, standby);
    } else {
      startAlone(seen);
    }
  }

  /** Runs the server as a standby while the other site shows no primary. */
  private void await(Observation seen) {
    if (jobs.isReplacingData()) {
      // The job fails by itself if its source is gone, and is canceled if there is a new one.
      return;
    }
    repair.giveUpTurn();
    if (!(seen.server() instanceof Server.Standby standby)) {
      out.report(noPrimary(seen));
      startAlone(seen);
      return;
    }
    Address source = standby.vitals().source();
    boolean remote = source != null && sites.other().has(source);
    Optional<SiteReply.Answer> ahead = standbyAhead(seen, standby);
    recovery.useArchive(false);
    if (sites.other().state().follows()) {
      // No site writes, and a promotion waits until every server has replayed its WAL.
      recovery.endReaders(seen);
    }
    if (!standby.streaming() || !remote) {
      follower.interrupt();
      out.pollSoon();
      out.reportQuietly(noPrimary(seen));
    }
    if (ahead.isPresent()) {
      if (!(ahead.get().address().equals(source) && standby.streaming())
          && recovery.mayFollowAgain(seen)) {
        recovery.follow(seen, ahead.get().address());
      }
    } else if (!remote) {
      recovery.detach(seen, standby);
    }
  }

  private void startAlone(Observation seen) {
    switch (seen.server()) {
      case Server.Foreign(String problem) ->
          out.report(ProblemCode.INVALID_DATA_DIRECTORY, problem);
      case Server.Stopped _
          when !seen.paused()
              && seen.data().role() != Data.Role.HALF_REWOUND
              && !CloneRequest.keepsStopped(seen) ->
          recovery.start(seen, null);
      case Server.Stopped _, Server.Empty _, Server.Undecided _, Server.Running _ -> {}
    }
  }

  /**
   * Returns a standby of the other site that has all of this server's WAL, and more. No server is
   * rewound for a standby, whose history may be the one that its site is about to give up.
   */
  private Optional<SiteReply.Answer> standbyAhead(Observation seen, Server.Standby standby) {
    // Another server's WAL could give a file that a crash has left to a new table (P-16).
    if (seen.paused() || seen.data().crashed() || seen.data().role() == Data.Role.UNMANAGED) {
      return Optional.empty();
    }
    Comparator<SiteReply.Answer> byWal = Comparator.comparing(answer -> answer.wal().end());
    return sites.remote.answers(seen).stream()
        .filter(answer ->
            answer.report().settled()
                && !answer.writable()
                && sites.isMarked()
                && sites.hasRecorded(seen, answer.report().site())
                && answer.report().system().equals(seen.data().system())
                && answer.wal().includes(seen.position())
                && answer.wal().end().isAfter(seen.position()))
        .max(byWal.thenComparing(answer -> answer.address().equals(standby.vitals().source())));
  }

  private Problem noPrimary(Observation seen) {
    SiteReplies replies = sites.remote.replies(seen);
    if (!replies.errors().isEmpty()) {
      return Problem.of(
          ProblemCode.PRIMARY_UNREACHABLE,
          "a server of the other site replies with an error, and no primary answers",
          "see rale-pg list for the reasons");
    }
    return replies.answers().isEmpty()
        ? Problem.of(
            ProblemCode.PRIMARY_UNREACHABLE,
            "no server of the other site answers",
            "see rale-pg list for the reasons")
        : Problem.of(
            ProblemCode.PRIMARY_UNREACHABLE,
            "the other site has no primary",
            "see rale-pg list there");
  }
}
