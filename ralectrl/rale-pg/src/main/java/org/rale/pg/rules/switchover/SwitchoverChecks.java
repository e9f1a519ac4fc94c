package org.rale.pg.rules.switchover;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ArchiveRetention;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SwitchoverRequest;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.diagnosis.SlotRisks;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.lock.Criterion;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.sync.StandbyChoice;

/** What must hold before the primary stops for one switchover, and whether it is getting closer. */
public final class SwitchoverChecks {
  public static final long STALL_MS = 15_000;

  /** The target must replay what the primary has within this time. */
  public static final long MAX_LAG_MS = 3000;

  enum Check {
    STREAMING,
    READY,
    SLOTS,
    SYNCHRONOUS,
    ARCHIVE,
    REPLAY
  }

  /**
   * @param amount how much is left to do; less is progress
   */
  record Obstacle(Check check, long amount, Problem problem) {}

  private final boolean forced;
  private final Map<Check, Long> least = new EnumMap<>(Check.class);
  private long advancedAt;

  /** The LSN that the target must replay next, and since when; 0 before it is chosen. */
  private long mark;

  private long markedAt;

  private long firstPauseAt = Long.MAX_VALUE;

  SwitchoverChecks(Observation seen, boolean forced) {
    this.forced = forced;
    advancedAt = seen.now();
  }

  /** Returns the standby to hand over to; empty if any will do, but there is none. */
  static String target(Observation seen, Server.Primary primary) {
    String target = seen.cluster().switchoverTarget();
    if (!target.equals(SwitchoverRequest.ANY)) {
      return target;
    }
    return best(seen, primary, StandbyChoice.standbys(seen.cluster(), primary));
  }

  /**
   * Returns the one of these standbys that would make the best primary; empty if there is none.
   *
   * @param candidates the most advanced first
   */
  public static String best(Observation seen, Server.Primary primary, List<String> candidates) {
    List<AgentReport> standbys =
        StandbyChoice.members(seen.cluster(), candidates).stream()
            .filter(AgentReport::mayTakeOver)
            .toList();
    // As in the choice of the synchronous standby, the zone comes before the health.
    return keepingSlots(seen)
        .then(
            seen.policy().mode() == Policy.Mode.OFF
                ? Criterion.NONE
                : Criterion.otherZone(seen.policy()))
        .then(Criterion.preferring(member -> member.isFit() && member.isHotStandby()))
        .then(Criterion.unimpaired(seen.cluster()))
        .then(
            Criterion.UNDAMAGED.onlyIfOneIs(
                member -> !member.isDamaged() && isPrompt(seen, member)))
        .then(Criterion.PRIORITY)
        .then(Criterion.named(List.of(primary.syncNames())))
        .best(standbys)
        .stream()
        .map(AgentReport::name)
        .findFirst()
        .orElse("");
  }

  private static Criterion keepingSlots(Observation seen) {
    List<String> keepers = SlotRisks.keepers(seen.report().notes().inventory(), seen.cluster());
    return Criterion.preferring(member -> lostSlot(seen, member.name()).isEmpty())
        .onlyIfOneIs(member -> keepers.contains(member.name()));
  }

  /** A standby that lags, or is not synchronous, could get the switchover refused. */
  private static boolean isPrompt(Observation seen, AgentReport standby) {
    return standby.lagSeconds() * 1000 < MAX_LAG_MS && seen.cluster().syncAllows(standby.name());
  }

  @Nullable Obstacle obstacle(Observation seen, Server.Primary primary, String target) {
    Server.Sender sender = primary.sender(target);
    AgentReport member = seen.cluster().member(target);
    if (sender == null
        || member == null
        || !StandbyChoice.standbys(seen.cluster(), primary).contains(target)) {
      String message =
          target.isEmpty()
              ? "no streaming standby may lead"
              : target + " does not stream, or may not lead";
      return new Obstacle(
          Check.STREAMING,
          0,
          Problem.of(ProblemCode.SWITCHOVER_NO_TARGET, message, "see rale-pg list"));
    }
    Problem impairment = forced ? null : newImpairment(seen, member);
    if (impairment != null) {
      return new Obstacle(
          Check.READY,
          0,
          Problem.of(
              ProblemCode.SWITCHOVER_TARGET_NOT_READY,
              target + " is not ready: " + impairment.message(),
              impairment.hint() + ", or use --force"));
    }
    if (StandbyChoice.isBarredByZone(seen, target)) {
      return new Obstacle(
          Check.READY,
          0,
          Problem.of(
              ProblemCode.SWITCHOVER_TARGET_NOT_READY,
              target
                  + " is not in another zone, so the last commits before the switchover could be in"
                  + " only one",
              "choose another standby, or name this one with --to and use --force"));
    }
    Optional<Problem> lostSlot = forced ? Optional.empty() : lostSlot(seen, target);
    if (lostSlot.isPresent()) {
      return new Obstacle(Check.SLOTS, 0, lostSlot.get());
    }
    if (seen.policy().mode() != Policy.Mode.OFF && !seen.cluster().quorum().contains(target)) {
      return new Obstacle(
          Check.SYNCHRONOUS,
          seen.position().lsn() - sender.flushed(),
          Problem.of(
              ProblemCode.SWITCHOVER_TARGET_LAGGING,
              target + " has not caught up as the synchronous standby"));
    }
    if (!forced && mustArchiveFirst(seen, primary, target)) {
      return new Obstacle(Check.ARCHIVE, primary.unarchived(), unarchived(primary.unarchived()));
    }
    // A promotion ends a pause of replay.
    boolean paused = member.pause() == AgentReport.Pause.REQUESTED;
    long replayed = Math.max(sender.replayed(), member.isHotStandby() ? member.replayed() : 0);
    long reached = paused ? sender.flushed() : replayed;
    if (mark == 0 || (reached >= mark && seen.since(markedAt) > MAX_LAG_MS)) {
      mark = seen.position().lsn();
      markedAt = seen.now();
    }
    long lag = seen.position().lsn() - reached;
    return reached >= mark
        ? null
        : new Obstacle(
            Check.REPLAY,
            lag,
            Problem.of(
                ProblemCode.SWITCHOVER_TARGET_LAGGING,
                target + " has " + Text.size(lag) + " of WAL left to replay",
                "try again when it has caught up"));
  }

  private static Optional<Problem> lostSlot(Observation seen, String standby) {
    return Optional.ofNullable(seen.cluster().member(standby))
        .flatMap(member -> SlotRisks.ofSwitchover(seen.report().notes().inventory(), member));
  }

  /** Returns a problem that would impair the target, and that the primary does not have. */
  private static @Nullable Problem newImpairment(Observation seen, AgentReport target) {
    List<Problem> impairments = new ArrayList<>(target.impairments());
    AgentReport self = seen.cluster().member(seen.node());
    if (self != null) {
      impairments.removeAll(self.impairments());
    }
    boolean accepted =
        seen.report().notes().inventory().accepts(ProblemCode.LISTEN_ADDRESS_MISSING.word());
    if (!accepted && (self == null || self.missingAddress().isEmpty())) {
      target.missingAddress().ifPresent(impairments::add);
    }
    return impairments.isEmpty() ? null : impairments.getFirst();
  }

  /** Returns whether segments wait for the archive that the target may not have. */
  public static boolean mustArchiveFirst(Observation seen, Server.Primary primary, String target) {
    return primary.unarchived() > 0
        && ArchiveRetention.of(seen.cluster(), target) != ArchiveRetention.ALL;
  }

  static Problem unarchived(int segments) {
    return Problem.of(
        ProblemCode.SWITCHOVER_ARCHIVE_PENDING,
        segments + (segments == 1 ? " WAL segment is" : " WAL segments are") + " not archived yet",
        "check archive_command, or accept a gap in the archive with --force");
  }

  /** Makes the target replay the WAL that was written since it was last found ready. */
  void recheckReplay() {
    mark = 0;
  }

  /**
   * Returns when the first attempt to pause the poolers began, however often a check intervened.
   */
  long beginPause(Observation seen) {
    firstPauseAt = Math.min(firstPauseAt, seen.now());
    return firstPauseAt;
  }

  void noteProgress(Observation seen) {
    advancedAt = seen.now();
  }

  /** Returns whether no obstacle has become smaller for too long, or this one never will. */
  boolean isStalledBy(Observation seen, Obstacle obstacle) {
    Long before = least.get(obstacle.check());
    if (before == null || obstacle.amount() < before) {
      least.put(obstacle.check(), obstacle.amount());
      noteProgress(seen);
    }
    return obstacle.check() == Check.READY || seen.since(advancedAt) >= STALL_MS;
  }
}
