package org.rale.pg.rules;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.AgentSiteView;
import org.rale.agentkeys.AgentStatus;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.DiskState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.StoredValue;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.failover.LockContest;
import org.rale.pg.rules.health.DiskHealth;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.history.PromotionHistory;
import org.rale.pg.rules.lock.AcknowledgedWal;
import org.rale.pg.rules.lock.CollationBar;
import org.rale.pg.rules.lock.Eligibility;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.lock.ShortLease;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.sites.Sites;
import org.rale.pg.rules.sync.Receivers;

/** Tells the store what the other agents and {@code rale-pg status} need to know of this server. */
final class Publisher {
  private static final Problem OVERWRITING =
      Problem.of(
          ProblemCode.REINIT_PENDING,
          "rale-pg reinit was run on this server, and its data are being overwritten",
          "wait for the clone");

  private static final Problem WARM =
      Problem.of(
          ProblemCode.HOT_STANDBY_PENDING,
          "this standby admits no sessions, so a failover to it is not fast",
          "wait until the primary has ended its transactions with more than 64 subtransactions, or"
              + " with a lock on a system catalog");

  /** A report that has only new positions waits this long, unless another agent needs it. */
  private static final long POSITIONS_MS = 500;

  /**
   * The wait at a following site, where nothing depends on the positions while they keep advancing.
   */
  private static final long FOLLOWING_POSITIONS_MS = 2000;

  /** A report takes new settings along only this often, so that their refusal blocks no report. */
  private static final long SETTINGS_MS = 5000;

  private final Outbox out;
  private final DiskHealth disk;
  private final PrimaryLock lock;
  private final JobSlot jobs;
  private final ServerHealth health;
  private final Eligibility eligibility;
  private final LockContest contest;
  private final Receivers receivers;
  private final PromotionHistory history;
  private final ShortLease shortLease;
  private final Workload workload;
  private final Sites sites;
  private final DelayWait delay;

  private long lease;
  private long publishedAt = LONG_AGO;
  private long diskPublishedAt = LONG_AGO;
  private long settingsSentAt = LONG_AGO;

  private StoredValue restored = StoredValue.ABSENT;

  /** The settings that the store has on the lease; null if that is unknown. */
  private @Nullable String settings = "";

  /** The position of the primary that this standby has yet to replay, and since when. */
  private long behindLsn;

  private long behindSince;
  private long behindBefore;

  Publisher(Components parts) {
    out = parts.out;
    disk = parts.disk;
    lock = parts.lock;
    jobs = parts.jobs;
    health = parts.health;
    eligibility = parts.eligibility;
    contest = parts.contest;
    receivers = parts.receivers;
    history = parts.history;
    shortLease = parts.shortLease;
    workload = new Workload(jobs);
    sites = parts.sites;
    delay = parts.delay;
  }

  /**
   * @param stateName the agent's role, and its state within that
   * @param revoked see {@link AgentReport#revoked}
   */
  void step(Observation seen, String stateName, long revoked, List<Problem> roleWarnings) {
    ClusterState cluster = seen.cluster();
    String path = ClusterState.NODE + seen.node();
    workload.observe(seen);
    AgentReport member = member(seen, stateName, revoked, roleWarnings);
    AgentReport stored = cluster.member(seen.node());
    long current = lock.lease();
    Report.Archived archived = seen.report().notes().archived();
    if (!restored.equals(cluster.get(Key.RESTORED))) {
      // The backup may have this lease, and on it the settings of that time.
      restored = cluster.get(Key.RESTORED);
      settings = null;
    }
    boolean hasNewSettings = !settingsIn(seen).equals(settings);
    // A position within the shutdown record would look like WAL that was written after it.
    boolean reports =
        health.isServing(seen)
            && mayHaveAcknowledged(seen)
            && !seen.isUnavailable(Server.Cause.STOPPING);
    if (stored == null
        || lease != current
        || isDue(seen, member, stored)
        || (reports ? isPositionDue(seen) : outdatedRecord(seen) != null)) {
      Update update = Update.NONE.ifUnchanged(cluster, path).put(member, current);
      if (reports) {
        update =
            AcknowledgedWal.withPosition(
                seen,
                update.ifUnchanged(cluster, Key.PRIMARY, Key.SYNC),
                AcknowledgedWal.end(seen));
        update = archived.addTo(update, cluster);
      } else {
        update = withRecord(seen, update);
      }
      publishedAt = seen.now();
      if (hasNewSettings && lease == current && seen.since(settingsSentAt) >= SETTINGS_MS) {
        // With a slow store, a report is always due.
        writeWithSettings(seen, update);
      } else {
        out.write(seen, update, _ -> published(current));
      }
    } else if (lock.held() && archived.isNewTo(cluster)) {
      out.write(seen, archived.addTo(seen.asHolder(), cluster));
    } else if (hasNewSettings) {
      writeWithSettings(seen, Update.NONE);
    } else {
      register(seen);
    }
  }

  private static String settingsIn(Observation seen) {
    return seen.report().notes().settings() + seen.report().notes().effective();
  }

  private void writeWithSettings(Observation seen, Update update) {
    Report.Notes notes = seen.report().notes();
    String next = settingsIn(seen);
    settingsSentAt = seen.now();
    // The write may be applied without a confirmation.
    settings = null;
    out.write(
        seen,
        update.putSettings(seen.node(), notes.settings(), notes.effective(), lock.lease()),
        _ -> settings = next);
  }

  /** Corrects only the state of the disk in the last report. */
  void publishDisk(Observation seen) {
    AgentReport stored = seen.cluster().member(seen.node());
    DiskState state = disk.state(seen);
    if (stored != null
        && stored.disk() != state
        && stored.instance().equals(seen.instance())
        && seen.since(diskPublishedAt) >= POSITIONS_MS) {
      diskPublishedAt = seen.now();
      out.write(
          seen,
          Update.NONE
              .ifUnchanged(seen.cluster(), stored.path())
              .put(stored.withDisk(state), lock.lease()));
    }
  }

  /** Until a new timeline has an acknowledged commit, a standby can do without it. */
  private boolean mayHaveAcknowledged(Observation seen) {
    return !seen.cluster().has(Key.SYNC)
        || seen.cluster().position().timeline() == seen.position().timeline()
        || (seen.server() instanceof Server.Primary primary
            && !primary.syncNames().equals(Command.NOBODY));
  }

  private void published(long current) {
    if (lease != current) {
      lease = current;
      settings = "";
    }
  }

  private boolean isDue(Observation seen, AgentReport member, AgentReport stored) {
    boolean follows = sites.isFollowingPrimary(seen) && news(member).equals(news(stored));
    boolean urgent =
        member.state() != stored.state()
            || !Objects.equals(member.address(), stored.address())
            || member.barred() != stored.barred()
            || member.after() != stored.after()
            || member.revoked() != stored.revoked()
            || member.receiverPort() != stored.receiverPort()
            || !member.slots().equals(stored.slots())
            || (member.lsn() != stored.lsn() && !isLeaderServing(seen) && !follows);
    return (urgent || seen.since(publishedAt) >= (follows ? FOLLOWING_POSITIONS_MS : POSITIONS_MS))
        && !member.isStoredIn(seen.cluster());
  }

  /** Returns the parts of a following server's report for which a command or a user may wait. */
  private static List<@Nullable Object> news(AgentReport report) {
    AgentStatus agent = report.agent();
    AgentSiteView site = Objects.requireNonNullElse(agent.site(), AgentSiteView.NONE);
    return Arrays.asList(
        report.timeline(),
        report.streaming(),
        report.delay(),
        report.pause(),
        report.pendingRestart(),
        report.mayLead(),
        report.maintenance(),
        report.disk(),
        agent.state(),
        agent.problem(),
        agent.warnings(),
        site.marked(),
        site.remote().stream().map(AgentSiteView.Remote::condition).toList());
  }

  private boolean isLeaderServing(Observation seen) {
    AgentReport leader = seen.cluster().leader();
    return leader != null && leader.acceptsWrites();
  }

  private boolean isPositionDue(Observation seen) {
    KnownServer reporter = seen.cluster().reporter();
    return seen.since(publishedAt) >= POSITIONS_MS
        && (reporter == null
            || AcknowledgedWal.end(seen) > reporter.acknowledged().lsn()
            || reporter.sorting() != CollationBar.sorting(seen));
  }

  /**
   * Returns the local server's record, if it is to be corrected. That of the last primary proves
   * its position by its revision, so it changes only with that position.
   */
  private static @Nullable KnownServer outdatedRecord(Observation seen) {
    ClusterState cluster = seen.cluster();
    KnownServer own = cluster.server(seen.node());
    return own == null
            || own.equals(CollationBar.record(seen, own.acknowledged()))
            || own.equals(cluster.reporter())
            || cluster.isRestored()
        ? null
        : own;
  }

  private static Update withRecord(Observation seen, Update update) {
    KnownServer own = outdatedRecord(seen);
    return own == null
        ? update
        : update
            .ifUnchanged(seen.cluster(), ClusterState.SERVER + own.name())
            .put(CollationBar.record(seen, own.acknowledged()));
  }

  /** Records the servers that are new, and timelines that were taken without a reservation. */
  private void register(Observation seen) {
    ClusterState cluster = seen.cluster();
    for (AgentReport member : cluster.members()) {
      if (cluster.server(member.name()) == null && member.address() != null) {
        String path = ClusterState.SERVER + member.name();
        KnownServer server =
            new KnownServer(member.name(), member.address(), member.traits().zone(), Position.ZERO);
        out.write(seen, Update.NONE.ifUnchanged(cluster, path).put(server));
        return;
      }
    }
    long timeline = seen.position().timeline();
    if (cluster.has(Key.TIMELINE)
        && !cluster.isRestored()
        && timeline > cluster.get(Key.TIMELINE).number()
        && !seen.isOtherSystem()) {
      out.write(
          seen,
          Update.NONE.ifUnchanged(cluster, Key.TIMELINE, Key.SYSTEM).put(Key.TIMELINE, timeline),
          _ -> eligibility.timelineRegistered(timeline));
    }
  }

  private AgentReport member(
      Observation seen, String stateName, long revoked, List<Problem> roleWarnings) {
    long last = seen.cluster().position().timeline();
    Position position =
        seen.cluster().isRestored() || seen.cluster().site().hasNoLeader()
            ? seen.position()
            : revoked == 0
                ? Eligibility.comparablePosition(seen)
                : new Position(last, seen.data().wal().endOn(last));
    Server.Standby standby =
        seen.server() instanceof Server.Standby each && !jobs.isReplacingData() ? each : null;
    Server.Replay replay = standby == null ? Server.Replay.IDLE : standby.replay();
    AgentReport.Pause pause =
        switch (replay) {
          case NEEDS_RESTART -> AgentReport.Pause.SETTING;
          case PAUSED -> AgentReport.Pause.REQUESTED;
          case BUSY, DELAYED, IDLE, BLOCKED, RESTORING -> AgentReport.Pause.NONE;
        };
    List<Problem> warnings = new ArrayList<>(receivers.warnings(seen));
    if (standby != null && !standby.hot()) {
      // The list may be cut, and the primary decides by this one.
      warnings.addFirst(WARM);
    }
    warnings.addAll(seen.report().notes().warnings());
    if (jobs.current() instanceof Job.Clone clone && clone.method() != Job.Clone.Method.BESIDE) {
      // The report is from before this job, and still offers to keep the data.
      warnings.replaceAll(each -> each.code() == ProblemCode.REINIT_PENDING ? OVERWRITING : each);
    }
    warnings.addAll(roleWarnings);
    warnings.addAll(sites.warnings());
    return new AgentReport(
        seen.node(),
        seen.instance(),
        seen.policy().address(),
        state(seen),
        position.timeline(),
        position.lsn(),
        contest.after(seen),
        standby != null && standby.streaming(),
        seen.server() instanceof Server.Running running ? running.vitals().receiverPort() : 0,
        standby == null
            ? 0
            : seen.cluster().isRestored() ? standby.replayable() : standby.replayed(),
        pause,
        seen.report().notes().pendingRestart(),
        lagSeconds(seen, standby),
        seen.policy().mayLead(),
        CollationBar.bars(seen),
        contest.yields(seen),
        seen.policy().fast(),
        revoked,
        seen.cluster().get(Key.PAUSE).revision(),
        disk.state(seen),
        standby == null ? AgentReport.Delay.NONE : delay.describe(seen, standby),
        seen.report().notes().crowding(),
        seen.report().notes().accessRules(),
        new AgentStatus(
            stateName,
            out.problem(),
            warnings,
            workload.progress(seen),
            workload.failoverSeconds(seen),
            seen.report().notes().inventory(),
            seen.report().notes().archived().unarchivedSeconds(),
            shortLease.nearMisses(seen),
            sites.status(seen, SiteElection.received(seen))),
        seen.report().notes().durabilityRisks(),
        seen.report().notes().slots(),
        seen.policy().traits());
  }

  AgentReport.State state(Observation seen) {
    if (CuttingOver.occupiesData(seen, jobs)) {
      return AgentReport.State.DEAD;
    }
    return switch (jobs.current()) {
      case Job.Initdb _ -> AgentReport.State.INITDB;
      case Job.Clone _ -> AgentReport.State.CLONE;
      case Job.Recover _, Job.Rewind _ -> AgentReport.State.REWIND;
      case Job.OfCutover _ -> AgentReport.State.DEAD;
      case Job.Checkpoint _, Job.TrialStart _, Job.Inspect _, Job.SupplyWal _, Job.CheckClone _ ->
          stateOfServer(seen);
      case null -> stateOfServer(seen);
    };
  }

  private AgentReport.State stateOfServer(Observation seen) {
    return switch (seen.server()) {
      case Server.Empty _ -> AgentReport.State.EMPTY;
      case Server.Foreign _ -> AgentReport.State.FOREIGN;
      case Server.Stopped _, Server.Undecided _ -> AgentReport.State.DEAD;
      case Server.Standby _ -> AgentReport.State.REPLICA;
      case Server.Running _ when health.hung(seen) -> AgentReport.State.HUNG;
      case Server.Running _ when !health.isServing(seen) -> AgentReport.State.STARTING;
      // The other agents read the history once, when they see the state change.
      case Server.Primary primary ->
          primary.rewindTimeline() == seen.position().timeline() && history.isRecorded()
              ? AgentReport.State.PRIMARY
              : AgentReport.State.PROMOTED;
      case Server.Unavailable _ -> AgentReport.State.BUSY;
    };
  }

  /**
   * Returns how long the standby has been behind the primary's reports. It needs no other clock,
   * and grows even if no WAL arrives.
   */
  private long lagSeconds(Observation seen, Server.@Nullable Standby standby) {
    if (standby != null && sites.isLagUnknown(seen)) {
      return Text.UNKNOWN;
    }
    long wanted = sites.primaryPosition(seen).lsn();
    if (standby == null || standby.replayed() >= wanted) {
      behindLsn = 0;
      return 0;
    }
    if (behindLsn == 0 || standby.replayed() >= behindLsn) {
      behindBefore = behindLsn == 0 ? 0 : Math.max(0, seen.reportedAt() - behindSince);
      behindLsn = wanted;
      behindSince = seen.now();
    }
    return Math.max(behindBefore, seen.reportedAt() - behindSince) / 1000;
  }
}
