package org.rale.pg.rules;

import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Roster;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.PollSchedule;
import org.rale.pg.rules.failover.FastFailover;
import org.rale.pg.rules.failover.LockContest;
import org.rale.pg.rules.health.DiskHealth;
import org.rale.pg.rules.health.Poolers;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.health.Shutdown;
import org.rale.pg.rules.health.Witnesses;
import org.rale.pg.rules.history.PromotionHistory;
import org.rale.pg.rules.lock.CollationBar;
import org.rale.pg.rules.lock.Eligibility;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.lock.ShortLease;
import org.rale.pg.rules.model.Confinement;
import org.rale.pg.rules.model.Inheritance;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.repair.Grant;
import org.rale.pg.rules.repair.Repair;
import org.rale.pg.rules.repair.StandbyRecovery;
import org.rale.pg.rules.sites.Sites;
import org.rale.pg.rules.switchover.Requests;
import org.rale.pg.rules.sync.Receivers;
import org.rale.pg.rules.sync.Resignation;
import org.rale.pg.rules.sync.SyncSetting;

/**
 * Creates the parts of an agent that outlast its roles. Each keeps its state private, and can use
 * only those created before it.
 */
final class Components {
  final PollSchedule polls;
  final Outbox out;
  final PrimaryLock lock;
  final ShortLease shortLease;
  final JobSlot jobs;
  final ServerHealth health;
  final Shutdown shutdown;
  final SyncSetting syncSetting;
  final StandbyRecovery recovery;
  final Eligibility eligibility;
  final CollationBar collations;
  final LockContest contest;
  final Grant grant;
  final FastFailover failover;
  final Repair repair;
  final Poolers poolers;
  final Requests requests;
  final Receivers receivers;
  final PromotionHistory history;
  final RosterKeeper roster;
  final DiskHealth disk;
  final Witnesses witnesses;
  final Resignation resignation;
  final Sites sites;
  final DelayWait delay = new DelayWait();

  /** Creates the parts for a server that has no mark of a site. */
  Components(Policy policy, @Nullable Inheritance inheritance, Roster keptRoster) {
    this(policy, inheritance, keptRoster, SiteMark.NONE);
  }

  Components(Policy policy, @Nullable Inheritance inheritance, Roster keptRoster, SiteMark mark) {
    polls = new PollSchedule();
    out = new Outbox(polls);
    lock = new PrimaryLock(out, inheritance);
    shortLease = new ShortLease(out, lock, inheritance != null && inheritance.shortLease());
    jobs = new JobSlot(out);
    health = new ServerHealth(polls, out, lock, shortLease);
    shutdown = new Shutdown(out, health);
    syncSetting = new SyncSetting(out, inheritance != null && inheritance.syncObeyed());
    grant = new Grant(out, shutdown);
    sites =
        new Sites(
            out,
            lock,
            health,
            mark,
            inheritance == null ? Confinement.NONE : inheritance.confinement());
    recovery = new StandbyRecovery(out, jobs, health, shutdown, syncSetting, grant, sites);
    eligibility = new Eligibility();
    collations = new CollationBar();
    contest = new LockContest(out, lock, sites, collations);
    failover = new FastFailover(out, lock, recovery, grant);
    repair = new Repair(out, jobs, health, shutdown, eligibility);
    poolers = new Poolers(out);
    requests = new Requests(out, jobs, health, shutdown, poolers);
    receivers = new Receivers(out);
    history = new PromotionHistory(out, lock, shortLease, health, shutdown);
    roster = new RosterKeeper(out, keptRoster);
    disk = new DiskHealth(out);
    witnesses = new Witnesses(out);
    resignation = new Resignation(disk, witnesses);
  }
}
