package org.rale.pg.rules;

import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.StateMachine;
import org.rale.pg.rules.cycle.Transitions;
import org.rale.pg.rules.failover.FastFailover;
import org.rale.pg.rules.failover.LockContest;
import org.rale.pg.rules.health.DiskHealth;
import org.rale.pg.rules.health.ListenHealth;
import org.rale.pg.rules.health.Poolers;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.health.SessionHealth;
import org.rale.pg.rules.health.Shutdown;
import org.rale.pg.rules.health.Witnesses;
import org.rale.pg.rules.history.PromotionHistory;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.lock.ShortLease;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.repair.Repair;
import org.rale.pg.rules.repair.StandbyRecovery;
import org.rale.pg.rules.sites.Sites;
import org.rale.pg.rules.switchover.Requests;
import org.slf4j.event.Level;

/**
 * Chooses the agent's {@link AgentRole}, and lets it decide unless something more urgent is under
 * way.
 */
final class Roles {
  static final Transitions TRANSITIONS =
      Transitions.of("role")
          .report(Joining.class, "joining")
          .report(Follower.class, "follower")
          .report(Candidate.class, "candidate")
          .report(Leader.class, "leader")
          .report(Restoring.class, "restoring")
          .report(CuttingOver.class, "cutting-over")
          .report(FollowingSite.class, "following-site")
          .report(Leaving.class, "leaving")
          .allow(
              List.of(
                  Joining.class,
                  Candidate.class,
                  Leader.class,
                  CuttingOver.class,
                  FollowingSite.class),
              Follower.class,
              "another server holds the lock")
          .allow(
              List.of(
                  Joining.class,
                  Follower.class,
                  Leader.class,
                  CuttingOver.class,
                  FollowingSite.class),
              Candidate.class,
              "the lock is free")
          .allow(
              List.of(Joining.class, Follower.class, Candidate.class),
              Leader.class,
              "this server holds the lock")
          .allowFromAny(Restoring.class, "raled was restored or emptied")
          .allow(
              List.of(
                  Follower.class,
                  Candidate.class,
                  Leader.class,
                  Restoring.class,
                  CuttingOver.class,
                  FollowingSite.class),
              Joining.class,
              "the keys were replaced, or the name is in use")
          .allowFromAny(CuttingOver.class, "a restore or an upgrade is replacing the database")
          .allowFromAny(FollowingSite.class, "this site follows the other one")
          .allowFromAny(Leaving.class, "rale-pg is stopping")
          .announce(Candidate.class, Level.INFO, "there is no primary: ")
          .announce(Leader.class, Level.INFO, "")
          .announce(Restoring.class, Level.WARN, "")
          .announce(CuttingOver.class, Level.INFO, "")
          .announce(FollowingSite.class, Level.INFO, "")
          .announce(Joining.class, Level.WARN, "joining the cluster again: ")
          .announce(Leaving.class, Level.INFO, "");

  private final Components parts;
  private final Outbox out;
  private final Witnesses witnesses;
  private final DiskHealth disk;
  private final PrimaryLock lock;
  private final ShortLease shortLease;
  private final JobSlot jobs;
  private final ServerHealth health;
  private final Shutdown shutdown;
  private final StandbyRecovery recovery;
  private final LockContest contest;
  private final FastFailover failover;
  private final Repair repair;
  private final Requests requests;
  private final Poolers poolers;
  private final PromotionHistory history;
  private final RosterKeeper roster;
  private final Sites sites;
  private final Publisher publisher;
  private final ListenHealth addresses;
  private final SessionHealth sessions;
  private final StateMachine<AgentRole> role;
  private boolean stopRequested;
  private boolean admitted;

  Roles(Components parts) {
    this.parts = parts;
    out = parts.out;
    witnesses = parts.witnesses;
    disk = parts.disk;
    lock = parts.lock;
    shortLease = parts.shortLease;
    jobs = parts.jobs;
    health = parts.health;
    shutdown = parts.shutdown;
    recovery = parts.recovery;
    contest = parts.contest;
    failover = parts.failover;
    repair = parts.repair;
    requests = parts.requests;
    poolers = parts.poolers;
    history = parts.history;
    roster = parts.roster;
    sites = parts.sites;
    publisher = new Publisher(parts);
    addresses = new ListenHealth(out);
    sessions = new SessionHealth(out, jobs, health, shutdown, addresses);
    role = new StateMachine<>(out, TRANSITIONS, new Joining(parts));
  }

  void requestStop() {
    stopRequested = true;
  }

  void leaveIfRequested(Observation seen) {
    if (stopRequested && !(role.get() instanceof Leader && Leaving.isPremature(seen, health))) {
      leave(0);
    }
  }

  private void leave(int exitCode) {
    if (!isLeaving()) {
      role.enter(
          new Leaving(parts, exitCode, role.get() instanceof Leader leader ? leader : null),
          "rale-pg is stopping, and PostgreSQL with it");
    }
  }

  boolean isLeaving() {
    return role.get() instanceof Leaving;
  }

  /** Decides what cannot wait for a poll, because that may hang with the disk. */
  void decideWithoutPoll(Observation seen) {
    if (role.get() instanceof Leader leader) {
      leader.resignIfFaulty(seen);
    }
    if (isAdmitted(seen)) {
      publisher.publishDisk(seen);
    }
  }

  /**
   * Returns whether the store has once shown no other agent from before release 0.9. One that
   * starts later does not make this agent stop its server.
   */
  private boolean isAdmitted(Observation seen) {
    admitted = admitted || (seen.fresh() && Joining.unsupportedAgents(seen).isEmpty());
    return admitted;
  }

  void decide(Observation seen, boolean storeUnreachable) {
    observe(seen, storeUnreachable);
    if (roster.isPolicyOutdated()) {
      // A server must not lead in a mode that the cluster has left. The policy follows at once.
      return;
    }
    if (seen.fresh() && isAdmitted(seen) && !isLeaving()) {
      chooseRole(seen);
    }
    role.get().observe(seen);
    stepServerOrRole(seen, storeUnreachable);
    if (!out.hasExited()) {
      stepPoolers(seen);
      publish(seen);
      sites.publish(seen, publisher.state(seen));
    }
  }

  private void observe(Observation seen, boolean storeUnreachable) {
    disk.observe(seen);
    addresses.observe(seen);
    if (!seen.fresh() || !(seen.server() instanceof Server.Primary)) {
      witnesses.dismiss();
    }
    history.observe(seen, storeUnreachable);
    if (seen.fresh()) {
      contest.observe(seen);
      failover.observe(seen);
      roster.observe(seen);
    }
  }

  private void stepServerOrRole(Observation seen, boolean storeUnreachable) {
    if (!jobs.isReplacingData() && superviseServer(seen, storeUnreachable)) {
      out.pollSoon();
      if (seen.fresh() && sites.hasUnrecordedTakeover(seen)) {
        // A standby that has not heard of it would take the shutdown for a failure.
        sites.record(seen);
      }
    } else if (isLeaving()) {
      role.get().step(seen);
    } else if (seen.fresh()) {
      act(seen);
    } else if (storeUnreachable && !role.get().keepsServerStopped()) {
      // A standby can't follow anyone now, but it can answer queries.
      recovery.startWithoutSource(seen);
    }
  }

  private void stepPoolers(Observation seen) {
    boolean holdsClients =
        role.get().holdsClients() || (role.get() instanceof Leader && requests.holdsClients());
    boolean servesClients =
        health.isServing(seen) && seen.server() instanceof Server.Primary && !shutdown.isUnderWay();
    poolers.step(seen, holdsClients, servesClients);
  }

  private void publish(Observation seen) {
    sessions.report(seen);
    if (!admitted) {
      return;
    }
    // With a distant store a report is always due, so the short lease must come first.
    if (!out.hasActed()) {
      shortLease.announce(seen);
    }
    // A command that is repeated without effect must not hide that commits wait.
    boolean urgent = SessionHealth.commitsWait(seen) && !out.hasWrite() && !shutdown.isUnderWay();
    boolean mayPublish = seen.fresh() && seen.namesake() == null && !shortLease.isChallenged(seen);
    if (mayPublish && (urgent || !out.hasActed())) {
      List<Problem> warnings =
          Stream.of(
                  addresses.warning().stream(),
                  RosterKeeper.warning(seen).stream(),
                  role.get().warnings().stream())
              .flatMap(each -> each)
              .toList();
      publisher.step(seen, stateName(), revoked(seen), warnings);
    }
  }

  /**
   * The role follows from the store alone, so it does not change while the store is unreachable.
   */
  private void chooseRole(Observation seen) {
    if (!lock.held() && seen.namesake() != null) {
      become(Joining.class, () -> new Joining(parts));
      return;
    }
    if (CuttingOver.occupiesData(seen, jobs)) {
      become(CuttingOver.class, () -> new CuttingOver(parts));
      return;
    }
    if (seen.cluster().has(Key.RESTORED) || roster.isForgottenByStore(seen)) {
      become(Restoring.class, () -> new Restoring(parts));
      return;
    }
    boolean ownsLock = lock.isOwned(seen);
    Cutover cutover = Cutover.underWay(seen.cluster());
    if (cutover != null || (ownsLock && role.get() instanceof CuttingOver)) {
      become(
          CuttingOver.class,
          () -> new CuttingOver(parts),
          cutover == null ? null : "the " + cutover.describe() + " is replacing the database");
      return;
    }
    if (sites.site().hasNoLeader() || (ownsLock && role.get() instanceof FollowingSite)) {
      Leader leader = role.get() instanceof Leader last ? last : null;
      become(FollowingSite.class, () -> new FollowingSite(parts, seen, leader));
      return;
    }
    if (role.get() instanceof Restoring
        || (ownsLock && role.get() instanceof Leader leader && leader.token() != seen.token())) {
      role.enter(new Joining(parts), "the keys were replaced");
    }
    if (ownsLock) {
      become(Leader.class, () -> new Leader(parts, seen));
    } else if (!seen.cluster().has(Key.PRIMARY) || lock.leftBehind(seen)) {
      become(Candidate.class, () -> new Candidate(parts));
    } else {
      become(Follower.class, () -> new Follower(parts, seen));
    }
  }

  private <R extends AgentRole> void become(Class<R> type, Supplier<R> next) {
    become(type, next, null);
  }

  private <R extends AgentRole> void become(
      Class<R> type, Supplier<R> next, @Nullable String reason) {
    if (!type.isInstance(role.get())) {
      role.enter(next.get(), reason);
      repair.forgetPrimary();
      if (role.get() instanceof Leader) {
        health.resetFailures();
      }
    }
  }

  /**
   * An agent does nothing until the store has it under its name, because a primary takes two
   * servers with one name for one standby (P-08).
   */
  private void act(Observation seen) {
    AgentRole current = role.get();
    if (current instanceof Joining joining) {
      if (admitted) {
        joining.step(seen);
      } else {
        joining.awaitUnsupportedAgents(seen);
      }
      if (joining.hasTimedOut(seen)) {
        leave(1);
      }
    } else if (roster.restoreSettings(seen)) {
      // That precedes this server's report, for which the choice of a primary waits.
      out.pollSoon();
    } else if (sites.isStoreBehind(seen)) {
      sites.record(seen);
    } else if (lock.held() || seen.cluster().member(seen.node()) != null) {
      requests.step(
          seen, health.isServing(seen) || (current.isFollowing() && seen.server().answers()));
      if (!out.hasActed()) {
        current.step(seen);
      }
      if (!out.hasActed()) {
        sessions.repair(seen);
      }
      if (!out.hasActed()) {
        sites.record(seen);
      }
    }
  }

  /** Returns whether PostgreSQL is being stopped, so that nothing else can be decided. */
  private boolean superviseServer(Observation seen, boolean storeUnreachable) {
    if (jobs.current() instanceof Job.Checkpoint && !seen.running()) {
      jobs.cancel();
    }
    if (shutdown.step(seen)) {
      return true;
    }
    if (!(seen.server() instanceof Server.Running server)) {
      return false;
    }
    if (server.vitals().guardSilentMs() >= seen.policy().guardTimeoutMs()) {
      shutdown.fence(seen, "its guard does not respond");
    } else if (lock.armed() && (seen.fresh() || storeUnreachable) && sites.stopsPrimary(seen)) {
      // Neither maintenance nor an outage of the store makes these commits any safer. An agent
      // that has just started first tries to read the store, which may know better than its mark.
      shutdown.begin(seen, Sites.REPLACED);
    } else if (seen.paused()) {
      return false;
    } else if (health.hung(seen)) {
      String detail =
          server instanceof Server.Unavailable silent && !silent.detail().isEmpty()
              ? " (" + silent.detail() + ")"
              : "";
      shutdown.fence(seen, "it has not answered for " + health.silentSeconds(seen) + " s" + detail);
    } else if (seen.isUnavailable(Server.Cause.STOPPING)
        || seen.isUnavailable(Server.Cause.ARCHIVING)) {
      shutdown.begin(
          seen,
          health.mayBeFenced(seen)
              ? "PostgreSQL has begun a shutdown while raled did not renew its short lease: see the"
                  + " messages of the guard"
              : "PostgreSQL has begun a shutdown that rale-pg did not request");
    } else if (server instanceof Server.Standby standby
        && standby.replay() == Server.Replay.NEEDS_RESTART) {
      shutdown.begin(
          seen,
          "restarting PostgreSQL, because the primary has a higher setting than this standby");
    } else if (sites.drill.needsRestart(seen) && !lock.armed()) {
      shutdown.begin(seen, sites.drill.reasonForRestart(seen));
    } else if (server instanceof Server.Unavailable refusing
        && refusing.cause() == Server.Cause.REFUSING) {
      out.report(
          ProblemCode.CONNECTION_REFUSED,
          "PostgreSQL refuses rale-pg's connection: " + refusing.detail(),
          "see the server log, and check pg_hba.conf, the limits of connections, processes and"
              + " memory, the load and pg_locks");
    }
    return out.hasActed();
  }

  private String stateName() {
    String phase = role.get().phase();
    return phase.isEmpty() ? role.name() : role.name() + "/" + phase;
  }

  /** Returns the value for {@link AgentReport#revoked}. */
  private long revoked(Observation seen) {
    boolean restored = seen.cluster().isRestored();
    return switch (role.get()) {
      case FollowingSite following -> following.election().revoked();
      case Restoring restoring -> restored ? restoring.revoked(seen) : failover.revoked();
      case Joining _, Candidate _, Follower _, Leader _, CuttingOver _, Leaving _ ->
          restored ? 0 : failover.revoked();
    };
  }
}
