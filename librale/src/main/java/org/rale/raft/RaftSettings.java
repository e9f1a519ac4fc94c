package org.rale.raft;

/**
 * Timeouts and limits of the Raft rules. Times are in ticks.
 *
 * @param tickMs the length of a tick in milliseconds, for log messages
 * @param nodeId the id of this node
 * @param priority 1 to 100; nodes of higher priority stand for election first, see {@link Timer}
 * @param electionTicksMin the shortest election timeout. A node that heard a leader within this
 *     time votes for nobody else
 * @param electionTicksMax the longest election timeout, unless linked voters have a higher priority
 *     or machines are slow
 * @param heartbeatTicks the longest interval between heartbeats; below {@code electionTicksMin}
 * @param maxAppendBytes about how many bytes of entries one append request carries
 * @param maxInFlight how many unanswered append requests a peer may have
 * @param maxUncommittedBytes the size of uncommitted entries from which a leader refuses proposals
 *     (S-16)
 * @param trailingBytes about how many bytes of applied entries stay in memory for peers that lag a
 *     little; fewer while they would be of no use, and up to four times as many while a peer gets a
 *     snapshot or catches up after it
 * @param steadyTicks how long a voter of higher priority must be steady before leadership moves to
 *     it; see {@link LeadershipTransfer}
 * @param adaptive whether election timeouts adapt to the leader's silences, to pauses and to slow
 *     disks, and heartbeats to losses; see {@link Timer}, {@link Delays} and {@link
 *     HeartbeatInterval}
 */
public record RaftSettings(
    int tickMs,
    int nodeId,
    int priority,
    int electionTicksMin,
    int electionTicksMax,
    int heartbeatTicks,
    int maxAppendBytes,
    int maxInFlight,
    long maxUncommittedBytes,
    long trailingBytes,
    int steadyTicks,
    boolean adaptive) {
  /**
   * The default for {@code steadyTicks}: longer than a restarted machine usually takes from its
   * first answers to stable operation.
   */
  private static final int STEADY_MS = 10_000;

  /** Several times the slowest sync of storage that still works. */
  private static final int HANGING_DISK_MS = 20_000;

  public RaftSettings {
    if (tickMs < 1 || nodeId < 1 || heartbeatTicks < 1 || electionTicksMin <= heartbeatTicks) {
      throw new IllegalArgumentException("heartbeats must come more often than timeouts");
    }
    if (electionTicksMax <= electionTicksMin) {
      throw new IllegalArgumentException("the maximum election timeout must exceed the minimum");
    }
    if (steadyTicks <= electionTicksMin) {
      throw new IllegalArgumentException("the steady period is too short for the election timeout");
    }
    if (maxAppendBytes < 1 || maxInFlight < 1 || maxUncommittedBytes < 1 || trailingBytes < 0) {
      throw new IllegalArgumentException("bounds must be positive");
    }
  }

  /** Returns settings with limits that suit a daemon. */
  public static RaftSettings of(
      int tickMs,
      int nodeId,
      int priority,
      int electionTicksMin,
      int electionTicksMax,
      int heartbeatTicks) {
    return new RaftSettings(
        tickMs,
        nodeId,
        priority,
        electionTicksMin,
        electionTicksMax,
        heartbeatTicks,
        256 << 10,
        64,
        64L << 20,
        32L << 20,
        Math.max(electionTicksMin + 1, STEADY_MS / tickMs),
        true);
  }

  /**
   * Returns how many bytes of unanswered append requests a peer may have. The next request is sent
   * while the total is below this limit, and may exceed it.
   *
   * <p>The limit is half the size of {@code maxInFlight} full requests, because single entries may
   * be longer than {@code maxAppendBytes}, and a link drops messages when it is full.
   */
  long maxInFlightBytes() {
    return Math.max(1, (long) maxInFlight * maxAppendBytes / 2);
  }

  /**
   * Returns how many bytes of applied entries stay in memory even if no peer seems to need them.
   * After an election, a peer that is a few requests behind must not need a snapshot: the new
   * leader may be unable to commit without it.
   */
  long spareBytes() {
    return Math.min(trailingBytes, maxInFlightBytes() / 2);
  }

  /**
   * Returns these settings with other memory limits, for a process with less memory than a daemon
   * usually has.
   */
  public RaftSettings withMemory(long uncommittedBytes, long trailing) {
    return new RaftSettings(
        tickMs,
        nodeId,
        priority,
        electionTicksMin,
        electionTicksMax,
        heartbeatTicks,
        maxAppendBytes,
        maxInFlight,
        uncommittedBytes,
        trailing,
        steadyTicks,
        adaptive);
  }

  /**
   * Returns for how long a peer counts as active after its last acknowledgement. With twice the
   * timeout, a leader that is cut off steps down within two timeouts, but one slow sync on a
   * healthy disk does not depose it.
   */
  int leaseTicks() {
    return 2 * electionTicksMax;
  }

  /** Returns after how long a slow disk counts as hanging, even if no other one is faster. */
  int hangingDiskTicks() {
    return adaptive ? Math.max(leaseTicks(), HANGING_DISK_MS / tickMs) : leaseTicks();
  }

  /**
   * Returns how long a process must be overdue to notice that it was paused (S-13): half of the
   * shortest election timeout, so that the rest of it is left to hear the leader again.
   */
  public int pauseTicks() {
    return Math.max(3, electionTicksMin / 2);
  }

  /**
   * Returns after how long without progress a snapshot transfer is given up. After a shorter break
   * it goes on without sending anything twice. It can't wait forever, because the leader keeps an
   * old copy of the table in memory meanwhile.
   */
  public int snapshotTicks() {
    return 16 * leaseTicks();
  }
}
