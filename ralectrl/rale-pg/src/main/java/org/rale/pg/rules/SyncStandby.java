package org.rale.pg.rules;

import static org.rale.pg.rules.Observation.LONG_AGO;

import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.rale.postgres.Entry;
import org.rale.postgres.Key;
import org.rale.postgres.Member;
import org.rale.postgres.ProblemCode;
import org.rale.postgres.Quorum;

/**
 * Keeps {@link Key#SYNC} and synchronous_standby_names in step (P-05). The key never promises more
 * than PostgreSQL enforces, so every change takes the same steps:
 *
 * <ol>
 *   <li>The key is weakened to a promise that holds under both the old and the new setting. Without
 *       fast failover that is none: the primary is alone.
 *   <li>PostgreSQL gets the new setting.
 *   <li>The new standbys catch up with all that was committed before.
 *   <li>The key names them.
 * </ol>
 *
 * <p>A standby whose replay is paused or delayed leaves the quorum, and a lost one leaves it as
 * soon as it misses WAL.
 */
final class SyncStandby {
  private static final long BARRIER_AGAIN_MS = 1000;

  /** A sender shows whether it has a priority, but not which count it has read. */
  private static final long NEW_COUNT_MS = 500;

  /** How long commits wait for the synchronous standby after a restart of the primary. */
  static final long RECONNECT_MS = 2000;

  /**
   * The same for a primary without a session. It cannot announce that it is ready, so the standby's
   * agent does not wake the WAL receiver, which retries every 5 s.
   */
  private static final long UNANNOUNCED_RECONNECT_MS = 5000 + RECONNECT_MS;

  /** The quorum that is to be named, during one run of PostgreSQL. */
  record Goal(Quorum quorum, int start) {}

  /** The first two steps follow from what the agent observes; the third needs these states. */
  sealed interface Phase {
    default @Nullable Goal goal() {
      return null;
    }
  }

  record Idle() implements Phase {}

  /** The setting has been empty, so the checkpointer must be made to read it. */
  record Checkpointing(Goal goal) implements Phase {}

  /**
   * All senders have the setting. The position in the first report after this time is the barrier.
   */
  record Settling(Goal goal, long until) implements Phase {}

  /**
   * @param barrier the LSN that the quorum must have flushed before it is named
   */
  record CatchingUp(Goal goal, long barrier) implements Phase {}

  private final Outbox out;
  private final Witnesses witnesses;
  private final ShortLease shortLease;
  private final JobSlot jobs;
  private final ServerHealth health;
  private final Receivers receivers;
  private final StandbyProgress progress;
  private final SyncSetting setting;
  private final StandIn standIn;
  private final StateMachine<Phase> phase;

  /**
   * The revision at which this agent weakened the key; 0 once it has tried to strengthen it on top
   * of that, because such a write may still arrive.
   */
  private long weakenedAt;

  /** The revision for which a primary without a session was told to wait for no standby. */
  private long releasedAt;

  /** Whether the same was done because the mode is off. */
  private boolean releasedForModeOff;

  /** Since when a primary without a session has had too few standbys that stream. */
  private OptionalLong standbysMissingSince = OptionalLong.empty();

  private long barrierFailedAt = LONG_AGO;
  private boolean needsReply;

  SyncStandby(Components parts, StandbyProgress progress) {
    this.progress = progress;
    out = parts.out;
    witnesses = parts.witnesses;
    shortLease = parts.shortLease;
    jobs = parts.jobs;
    health = parts.health;
    receivers = parts.receivers;
    setting = parts.syncSetting;
    standIn = new StandIn(out);
    phase = new StateMachine<>(out, new Idle());
  }

  /** Returns whether both are as they should be, so that other duties may follow. */
  boolean step(Observation seen, Server.Primary primary) {
    releasedForModeOff = false;
    if (seen.policy().mode() == Policy.Mode.OFF) {
      return removeKey(seen, AcknowledgedWal.end(seen, primary, Quorum.NONE))
          && waitFor(seen, primary, "");
    }
    Entry sync = seen.cluster().get(Key.SYNC);
    boolean own = seen.cluster().syncPrimary().equals(seen.node());
    Quorum recorded = own ? seen.cluster().quorum() : Quorum.NONE;
    if (isStreaming(seen, recorded)) {
      standbysMissingSince = OptionalLong.empty();
    }
    boolean enforced =
        enforces(primary.syncNames(), recorded)
            && enforces(primary.syncNamesInFile(), recorded)
            && recorded.standbys().stream().noneMatch(name -> receivers.isDisputed(seen, name));
    boolean fast = isFast(seen);
    fast = fast && !lacksGrantors(seen, primary, recorded);
    if (enforced && !recorded.isEmpty()) {
      // The agent that named these standbys has made sure of it, whatever its release.
      setting.confirm(setting.mark());
    }
    Quorum wanted = StandbyChoice.pick(seen, primary, receivers, progress, recorded, fast);
    // A primary that has gone on alone can't be replaced, so the fault is located first.
    if (enforced
        && !wanted.equals(recorded)
        && witnesses.mayBlamePrimary()
        && Resignation.hasSuccessor(seen, name -> true)) {
      return false;
    }
    if (enforced
        && (wanted.isEmpty() || !(fast || wanted.equals(recorded)))
        && health.primaryMs(seen) < RECONNECT_MS
        && mayReconnect(seen, recorded)) {
      out.pollSoon();
      return false;
    }

    boolean keeps =
        enforced
            && (fast
                ? seen.cluster().term() != 0
                : seen.cluster().term() == 0 && wanted.equals(recorded));
    Quorum bridge = keeps ? recorded.union(wanted) : Quorum.NONE;
    long term = fast ? seen.token() : 0;
    boolean strict = wanted.isEmpty() && seen.policy().mode() == Policy.Mode.STRICT;
    String wantedNames =
        strict ? Command.NOBODY : wanted.isEmpty() ? standIn.names(seen, primary) : wanted.names();
    if (!sync.value().equals(bridge.encode(seen.node(), term))
        || seen.cluster().position().timeline() != seen.position().timeline()
        || (sync.revision() != weakenedAt
            && (!isSettled(primary, wantedNames)
                || (shortLease.active() && bridge.isEmpty() && !(fast && !wanted.isEmpty()))))) {
      weaken(seen, recorded, bridge, term, AcknowledgedWal.end(seen, primary, bridge));
      return false;
    }
    if (strict) {
      out.report(
          ProblemCode.WAITING_FOR_SYNC_STANDBY,
          "writes wait because no eligible standby is streaming and synchronous_mode is strict",
          "start a standby with may_lead on, in another zone if zones are set");
    }
    if (wanted.equals(bridge)) {
      phase.enter(new Idle());
    }
    return waitFor(seen, primary, wantedNames)
        && (wanted.equals(bridge) || establish(seen, primary, bridge, wanted, term));
  }

  /**
   * Lets a primary that refuses the agent go on alone, if its standbys' agents report none that
   * streams.
   */
  void stepWithoutSession(Observation seen) {
    if (seen.policy().mode() == Policy.Mode.OFF) {
      if (removeKey(seen, AcknowledgedWal.recorded(seen)) && !releasedForModeOff) {
        releasedForModeOff = true;
        setting.set("");
      }
      return;
    }
    Entry sync = seen.cluster().get(Key.SYNC);
    Quorum recorded =
        seen.cluster().syncPrimary().equals(seen.node()) ? seen.cluster().quorum() : Quorum.NONE;
    if (seen.policy().mode() != Policy.Mode.ON || isStreaming(seen, recorded)) {
      standbysMissingSince = OptionalLong.empty();
      return;
    }
    // A crash ends the agent's session and the streams at once, and is recognized only later.
    long missingSince = standbysMissingSince.orElse(seen.now());
    standbysMissingSince = OptionalLong.of(missingSince);
    if ((seen.reportedAt() - missingSince < RECONNECT_MS
            || health.uptimeMs(seen) < UNANNOUNCED_RECONNECT_MS)
        && mayReconnect(seen, recorded)) {
      out.pollSoon();
      return;
    }
    if (sync.revision() != weakenedAt || !sync.value().equals(Quorum.NONE.encode(seen.node(), 0))) {
      weaken(seen, recorded, Quorum.NONE, 0, AcknowledgedWal.recorded(seen));
    } else if (releasedAt != weakenedAt && !standIn.isPresumedWorking(seen)) {
      releasedAt = weakenedAt;
      phase.enter(new Idle());
      setting.set("");
    }
  }

  /** Returns whether the key is gone, so that commits need no longer wait. */
  private boolean removeKey(Observation seen, long acknowledged) {
    phase.enter(new Idle());
    if (shortLease.active()) {
      // Without the key any standby could be promoted, while another still grants the lease.
      weaken(seen, Quorum.NONE, Quorum.NONE, 0, acknowledged);
    } else if (seen.cluster().has(Key.SYNC)) {
      out.write(seen, Protocol.withdrawPromise(seen));
    }
    return !out.hasWrite();
  }

  /** Returns whether every running agent takes part in fast failover. */
  private boolean isFast(Observation seen) {
    if (!seen.policy().fast()) {
      return false;
    }
    for (Member member : seen.cluster().members()) {
      if (!member.fast() && !member.name().equals(seen.node())) {
        out.report(
            ProblemCode.FAST_FAILOVER_INACTIVE,
            "fast failover is not in effect",
            "set failover to fast on " + member.name() + ", or upgrade its agent");
        return false;
      }
    }
    return true;
  }

  /**
   * Returns whether the standbys acknowledge commits, but could not renew the short lease. Every
   * delay of the store would then freeze a healthy primary. A standby that has stalled is handled
   * as such.
   */
  private boolean lacksGrantors(Observation seen, Server.Primary primary, Quorum recorded) {
    if (primary.unreachable().isEmpty()) {
      return false;
    }
    Quorum quorum = StandbyChoice.pick(seen, primary, receivers, progress, recorded, true);
    int grantors = 0;
    for (String name : quorum.standbys()) {
      Member member = seen.cluster().member(name);
      if (member == null
          || member.address() == null
          || !primary.unreachable().contains(member.address())
          || (seen.cluster().term() != 0 && progress.isStalled(name))) {
        grantors++;
      }
    }
    return !quorum.isEmpty() && grantors < quorum.required();
  }

  /** Returns whether enough standbys of the quorum stream, according to their agents. */
  private static boolean isStreaming(Observation seen, Quorum recorded) {
    int streaming = 0;
    for (Member member : seen.cluster().members()) {
      streaming += member.streaming() && recorded.contains(member.name()) ? 1 : 0;
    }
    return streaming >= Math.max(1, recorded.required());
  }

  /**
   * Returns whether a standby of the quorum is running, and so is worth waiting for. A primary that
   * went on alone after each crash could never be replaced.
   */
  private static boolean mayReconnect(Observation seen, Quorum recorded) {
    for (String standby : recorded.standbys()) {
      Member member = seen.cluster().member(standby);
      if (member != null && member.state() == Member.State.REPLICA) {
        return true;
      }
    }
    return false;
  }

  private void weaken(
      Observation seen, Quorum recorded, Quorum bridge, long term, long acknowledged) {

    out.write(
        seen,
        AcknowledgedWal.withPosition(seen, Protocol.promise(seen, bridge, term), acknowledged),
        later -> {
          weakenedAt = later.cluster().get(Key.SYNC).revision();
          if (bridge.isEmpty() && later.cluster().term() == 0) {
            shortLease.end();
          }
          if (!recorded.equals(bridge)) {
            announce(bridge);
          }
        });
  }

  private void announce(Quorum quorum) {
    out.info(
        quorum.isEmpty()
            ? "no standby is synchronous"
            : quorum + (quorum.required() == 1 ? " is" : " are") + " synchronous");
  }

  private static boolean enforces(String names, Quorum promised) {
    return names.equals(Command.NOBODY) || Quorum.parseNames(names).implies(promised);
  }

  /** PostgreSQL may have ignored a reload, and then any later one applies the file. */
  private static boolean isSettled(Server.Primary primary, String names) {
    return primary.syncNames().equals(names) && primary.syncNamesInFile().equals(names);
  }

  /** Sets synchronous_standby_names, and returns whether it had this value already. */
  private boolean waitFor(Observation seen, Server.Primary primary, String names) {
    if (names.equals(Command.ALONE)) {
      standIn.employ(seen, primary);
    } else {
      standIn.dismiss(seen, primary);
    }
    if (isSettled(primary, names)) {
      // A sender that has become synchronous releases commits only at its standby's next reply.
      if (needsReply && primary.senders().stream().anyMatch(Server.Sender::synchronous)) {
        needsReply = false;
        out.command(new Command.PromptStandbys());
      }

      return true;
    }
    phase.enter(new Idle());
    if (seen.report().failure().isEmpty()) {

      setting.set(names);
      needsReply = !Quorum.parseNames(names).isEmpty();
    } else {
      // The next report has no failure, so this is tried again in a moment.
      out.report(ProblemCode.COMMAND_FAILED, seen.report().failure());
    }
    return false;
  }

  private boolean establish(
      Observation seen, Server.Primary primary, Quorum recorded, Quorum wanted, long term) {
    out.pollSoon();
    if (!wanted.standbys().stream().allMatch(name -> receivers.isVerified(seen, name))) {
      phase.enter(new Idle());
      return true;
    }
    for (Server.Sender each : primary.allSenders()) {
      // A WAL sender that has not read the setting yet may still release commits.
      if (each.synchronous() != wanted.contains(each.name())) {
        return true;
      }
    }
    Goal goal = new Goal(wanted, health.starts());
    if (!setting.isObeyed()) {
      wakeCheckpointer(seen, goal);
      return true;
    }
    if (!goal.equals(phase.get().goal()) || phase.get() instanceof Checkpointing) {
      boolean higherCount = wanted.required() > Math.max(1, recorded.required());
      phase.enter(new Settling(goal, seen.now() + (higherCount ? NEW_COUNT_MS : 0)));
    }
    if (phase.get() instanceof Settling settling && seen.reportedAt() > settling.until()) {
      phase.enter(new CatchingUp(goal, seen.position().lsn()));
    }
    if (!(phase.get() instanceof CatchingUp catchingUp)
        || AcknowledgedWal.flushedBy(primary, wanted) < catchingUp.barrier()
        || (term != 0 && !shortLease.begin(seen))) {
      return true;
    }
    weakenedAt = 0;
    out.write(
        seen,
        AcknowledgedWal.withPosition(
            seen,
            Protocol.promise(seen, wanted, term),
            AcknowledgedWal.endAtBarrier(seen, primary, wanted, catchingUp.barrier())),
        later -> announce(wanted));
    return false;
  }

  /** The first checkpoint may have begun before the reload, but the second has not. */
  private void wakeCheckpointer(Observation seen, Goal goal) {
    if (jobs.isFree() && seen.since(barrierFailedAt) >= BARRIER_AGAIN_MS) {
      phase.enterAttempt(
          new Checkpointing(goal), "making " + goal.quorum() + " synchronous", isRetry(seen));
      long mark = setting.mark();
      jobs.run(
          new Job.Checkpoint(2), (later, result) -> checkpointEnded(later, goal, mark, result));
    }
  }

  private boolean isRetry(Observation seen) {
    return seen.since(barrierFailedAt) < 5 * BARRIER_AGAIN_MS;
  }

  private void checkpointEnded(Observation seen, Goal goal, long mark, Job.Result result) {
    if (!(result instanceof Job.Result.Done)) {
      phase.enterAttempt(new Idle(), "the checkpoint has failed", isRetry(seen));
      barrierFailedAt = seen.now();
      out.report(
          ProblemCode.SYNC_STANDBY_FAILED,
          "could not make " + goal.quorum() + " synchronous: " + result.problem());
    } else {
      setting.confirm(mark);
    }
  }
}
