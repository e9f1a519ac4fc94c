package org.rale.pg.rules;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Answer;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.PauseRisks;
import org.rale.agentkeys.Roster;
import org.rale.agentkeys.SharedSettings;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.PollSchedule;
import org.rale.pg.rules.health.DiskHealth;
import org.rale.pg.rules.health.Poolers;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.health.Shutdown;
import org.rale.pg.rules.health.Witnesses;
import org.rale.pg.rules.lock.CollationBar;
import org.rale.pg.rules.lock.Eligibility;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.lock.ShortLease;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Inheritance;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.repair.Repair;
import org.rale.pg.rules.sites.Sites;
import org.rale.pg.rules.switchover.Requests;
import org.rale.pg.rules.sync.SyncSetting;

/**
 * The decisions of one agent.
 *
 * <p>An agent turns its inputs into an {@link Observation}, from which its {@link AgentRole} works
 * out what to do next. After it has written to the store or given the server a command, it decides
 * nothing more until it has seen the effect. Only {@link #protect} never waits, and the response to
 * a faulty disk waits for no poll.
 */
public final class Agent {
  /** A change of one of these keys is likely to be followed by others. */
  private static final List<Key> EVENT_KEYS =
      List.of(Key.PRIMARY, Key.SWITCHOVER, Key.SUSPECT, Key.RESTORED, Key.SITE);

  private final PollSchedule polls;
  private final Outbox out;
  private final Witnesses witnesses;
  private final DiskHealth disk;
  private final PrimaryLock lock;
  private final ShortLease shortLease;
  private final JobSlot jobs;
  private final ServerHealth health;
  private final Shutdown shutdown;
  private final Eligibility eligibility;
  private final Repair repair;
  private final SyncSetting syncSetting;
  private final Requests requests;
  private final Poolers poolers;
  private final StoreExchanges exchanges;
  private final Roles roles;
  private final Sites sites;
  private final CollationBar collations;
  private final RosterKeeper roster;
  private final DelayWait delay;
  private final Freshness freshness = new Freshness();
  private Policy configured;
  private Observation seen;
  private boolean takingOver;
  private long firstStepAt = Long.MAX_VALUE;

  /**
   * @param policy with the shared settings of the roster
   * @param instance see {@link AgentReport#instance}
   * @param formerInstance the instance that these data had on this machine before its last boot,
   *     and that is certainly dead; empty if unknown
   * @param inheritance null if no PostgreSQL runs
   * @param roster that of the last {@link Action.Remember}
   * @param mark that of the last {@link Action.PublishSite}
   */
  public Agent(
      Policy policy,
      String instance,
      String formerInstance,
      @Nullable Inheritance inheritance,
      Roster roster,
      SiteMark mark) {
    Components parts = new Components(policy, inheritance, roster, mark);
    this.roster = parts.roster;
    sites = parts.sites;
    collations = parts.collations;
    delay = parts.delay;
    polls = parts.polls;
    out = parts.out;
    witnesses = parts.witnesses;
    disk = parts.disk;
    lock = parts.lock;
    shortLease = parts.shortLease;
    jobs = parts.jobs;
    health = parts.health;
    shutdown = parts.shutdown;
    eligibility = parts.eligibility;
    repair = parts.repair;
    syncSetting = parts.syncSetting;
    requests = parts.requests;
    poolers = parts.poolers;
    exchanges = new StoreExchanges(parts);
    roles = new Roles(parts);
    takingOver = inheritance != null;
    configured = policy;
    seen = Observation.initial(policy, new Observation.Identity(instance, formerInstance));
  }

  /**
   * Takes an input, and returns what is to be done. The first input is a {@link AgentInput.Tick}.
   *
   * @param now milliseconds of a monotonic clock that goes on while the machine is suspended
   * @param epochMs the time of day, which is only recorded
   */
  public List<Action> step(AgentInput input, long now, long epochMs) {
    if (out.hasExited()) {
      return List.of();
    }
    seen = seen.at(now, epochMs);
    polls.advanceTo(now);
    disk.step(seen);
    accept(input);
    sites.ask(seen);
    applyPolicy();
    roles.leaveIfRequested(seen);
    protect();
    if (seen.fresh() && !exchanges.isWriting() && !out.hasWrite() && !out.hasExited()) {
      roles.decideWithoutPoll(seen);
    }
    if (!polls.isPolling() && !exchanges.isWriting() && !out.hasActed()) {
      out.beginDecision();
      if (!exchanges.backOff(seen)) {
        roles.decide(seen, exchanges.isUnreachable());
      }
    }
    if (!out.hasExited()) {
      shortLease.publish(seen);
      if (!polls.isPolling() && (out.hasCommands() || now >= nextPoll())) {
        out.emit(polls.begin(out.takeCommands()));
      }
      exchanges.sendIfDue(seen);
    }
    firstStepAt = Math.min(firstStepAt, now);
    takingOver = takingOver && !knowsServer();
    return out.takeActions();
  }

  private void applyPolicy() {
    Policy policy = configured.in(seen.cluster());
    if (policy.pauseToleranceMs() != seen.policy().pauseToleranceMs()) {
      PauseRisks risks = PauseRisks.of(seen.cluster());
      out.info(
          "pause_tolerance is now %d ms%s"
              .formatted(policy.pauseToleranceMs(), risks.isEmpty() ? "" : ": " + risks.reason()));
    }
    seen = seen.withPolicy(sites.drill.restrict(seen, policy));
  }

  /**
   * Returns whether the agent has yet to find out what its inherited server does. Until then,
   * {@link RoleStatus#asReported} is more accurate than {@link #roleStatus}.
   */
  public boolean isTakingOver() {
    return takingOver;
  }

  /** Returns whether PostgreSQL runs, and is to keep running in its present role. */
  public boolean keepsServer() {
    return (takingOver || (seen.running() && !shutdown.isUnderWay()))
        && lock.held() == lock.armed();
  }

  /** The first login of a new process may well time out on an overloaded machine. */
  private boolean knowsServer() {
    if (shutdown.isUnderWay() || polls.isHung() || health.hung(seen) || health.isServing(seen)) {
      return true;
    }
    if (seen.reportedAt() == Observation.LONG_AGO) {
      return false;
    }
    if (seen.since(firstStepAt) >= seen.policy().healthTimeoutMs()) {
      return true;
    }
    return seen.server() instanceof Server.Standby
        ? seen.fresh() || exchanges.isUnreachable()
        : !seen.mayBeServing();
  }

  /** Returns when the next {@link AgentInput.Tick} is due. It may change with each step. */
  public long wakeAt() {
    long at = Math.min(seen.now() + Policy.POLL_INTERVAL_MS, Math.min(nextPoll(), disk.dueAt()));
    at = Math.min(at, sites.remote.dueAt());
    if (lock.held() && lock.validUntil() > seen.now()) {
      at = Math.min(at, lock.validUntil());
    }
    return exchanges.isExchanging() ? at : Math.min(at, exchanges.dueAt(seen));
  }

  private long nextPoll() {
    return polls.isPolling() || jobs.isReplacingData() ? Long.MAX_VALUE : polls.dueAt();
  }

  /** Returns the role of the server as of the last step. */
  public RoleStatus roleStatus() {
    if (sites.drill.covers(seen)) {
      return RoleStatus.NONE;
    }
    Server.Standby standby =
        seen.server() instanceof Server.Standby each
                && !jobs.isReplacingData()
                && !shutdown.isFencing()
            ? each
            : null;
    long replayed = standby == null ? 0 : standby.replayed();
    // An agent that has restarted without the store can't announce the primary that it inherited.
    boolean serves =
        health.isServing(seen) || (!seen.fresh() && lock.held() && lock.armed() && seen.writable());
    return new RoleStatus(
        serves && seen.mayBeServing() && !shutdown.isFencing() && !health.hung(seen),
        standby != null && standby.hot(),
        standby != null && standby.streaming(),
        standby != null
            && (collations.barsReads(seen, health.isInherited())
                || !seen.policy().traits().reads().admits(standby.delayed())),
        RoleStatus.Sync.of(seen.cluster(), seen.node(), freshness.knowsSync(seen)),
        seen.position(),
        replayed,
        standby == null ? 0 : lagBytes(standby),
        !seen.report().notes().pendingRestart().isEmpty(),
        seen.data().wal().forks());
  }

  private long lagBytes(Server.Standby standby) {
    return sites.isLagUnknown(seen)
        ? RoleStatus.UNKNOWN_LAG
        : freshness.lagBytes(seen, standby, sites.primaryPosition(seen).lsn());
  }

  /**
   * Returns the cluster as of the last step; null if the store has not answered the last request.
   */
  public @Nullable ClusterState cluster() {
    return seen.fresh() ? seen.cluster() : null;
  }

  private void accept(AgentInput input) {
    switch (input) {
      case AgentInput.Tick _ -> {}
      case AgentInput.Exchanged reply -> exchanged(reply);
      case AgentInput.LeaseEnded _ -> {
        out.warn("the lease has ended");
        exchangeFailed("");
        lock.abandon();
        exchanges.storeChanged();
      }
      case AgentInput.StoreFailed(String problem) -> exchangeFailed(problem);
      case AgentInput.StoreChanged _ -> exchanges.storeChanged();
      case AgentInput.Polled(Report report) -> polled(report);
      case AgentInput.ServerChanged _ -> polls.serverChanged();
      case AgentInput.DiskProbed probed -> disk.probed(seen, probed);
      case AgentInput.Witnessed view -> witnesses.answered(seen, view);
      case AgentInput.JobAdvanced advanced -> jobs.advanced(advanced.progress());
      case AgentInput.JobEnded ended -> {
        polls.invalidateReport();
        jobs.ended(seen, ended.result());
      }
      case AgentInput.Drained drained -> shutdown.noteDrained(drained);
      case AgentInput.PoolersAnswered answer -> poolers.answered(seen, answer);
      case AgentInput.SiteReplied replied -> sites.replied(replied.reply());
      case AgentInput.SiteCalled called -> sites.remote.called(called.servers());
      case AgentInput.SitePublished published -> sites.published(published);
      case AgentInput.Reloaded(Policy policy, Answer answer) -> {
        configured = policy;
        seen = seen.withPolicy(configured.in(seen.cluster()));
        out.info(answer.message());
        requests.reloaded(answer);
        repair.retryNow();
      }
      case AgentInput.Reconfigured(Policy policy, SharedSettings shared) -> {
        configured = policy;
        roster.reconfigured(shared);
        // The next report says that the settings are applied.
        polls.serverChanged();
      }
      case AgentInput.ReloadRequested _ -> out.command(new Command.Reload());
      case AgentInput.StopRequested _ -> roles.requestStop();
    }
  }

  private void exchanged(AgentInput.Exchanged reply) {
    if (reply.lease() == lock.abandoned()) {
      exchangeFailed("");
      return;
    }
    if (isEvent(seen.cluster(), reply.cluster())) {
      polls.noteEvent();
    }
    seen = seen.withCluster(reply.cluster());
    freshness.storeAnswered(seen, exchanges.sentAt());
    exchanges.succeeded(seen, reply);
  }

  private static boolean isEvent(ClusterState before, ClusterState after) {
    for (Key key : EVENT_KEYS) {
      if (before.get(key).revision() != after.get(key).revision()) {
        return true;
      }
    }
    return stateOf(before.leader()) != stateOf(after.leader());
  }

  private static AgentReport.State stateOf(@Nullable AgentReport member) {
    return member == null ? AgentReport.State.UNKNOWN : member.state();
  }

  private void exchangeFailed(String message) {
    seen = seen.withStaleCluster();
    exchanges.failed(message);
  }

  private void polled(Report report) {
    polls.end(out.hasCommands(), jobs.isReplacingData());
    if (jobs.isReplacingData()) {
      return;
    }
    if (report.server().getClass() != seen.server().getClass()) {
      polls.noteEvent();
    }
    seen = seen.withReport(report, polls.beganAt());
    eligibility.observe(seen);
    syncSetting.observe(seen);
    health.observe(seen, shutdown.isFencing());
    sites.observe(seen);
    collations.observe(seen);
    freshness.observe(seen);
    delay.observe(seen);
    if (!seen.running() && !polls.isReportOutdated()) {
      shutdown.completed();
      lock.disarm();
    }
  }

  /** Keeps the server from accepting writes without the lock. */
  private void protect() {
    if (!jobs.isReplacingData() && polls.detectHang(seen.policy())) {
      out.error(
          "the data directory has not responded for "
              + seen.since(polls.beganAt()) / 1000
              + " s: check its disk");
      // Nothing can confirm that PostgreSQL has ended, so the lock has to expire.
      lock.abandon();
      seen = seen.withStaleCluster();
    }
    if (seen.now() >= lock.validUntil()) {
      lock.expire(shortLease.active());
      seen = seen.withStaleCluster();
    }
    if (lock.armed() && !lock.held()) {
      shutdown.fence(seen, "this server no longer holds the lock");
    } else if (!lock.armed() && !polls.isReportOutdated() && seen.writable()) {
      shutdown.fence(
          seen, "it accepts writes without the lock; use rale-pg switchover to promote a standby");
    }
    if (polls.isHung() && roles.isLeaving()) {
      shutdown.fence(seen, "rale-pg is stopping");
      out.exit(1, 0);
    }
  }
}
