package org.rale.replica.requests;

import org.jspecify.annotations.Nullable;
import org.rale.raft.Input;
import org.rale.replica.node.Disputes;
import org.rale.replica.node.NodeContext;
import org.rale.replica.node.WatchFailures;
import org.rale.request.Response.Failed;

/**
 * Finds out whether this node still learns of changes, so that no watch takes its silence for "no
 * change" (S-12). Contact with a leader does not show that, because the disk may be full or hang.
 *
 * <p>While clients watch, the node makes one linearizable read a second for all of them. The probe
 * succeeds when its read index is applied. A probe may take longer than any ordinary election
 * before it is overdue. So "no change" is at most a second older than that limit.
 */
public final class FreshnessProbe {
  /** The token of the probe's read. */
  public static final long TOKEN = Disputes.READ_TOKEN - 1;

  private static final int INTERVAL_MS = 1_000;

  /** What a probe may take beside an election, for a slow disk or a pause. */
  private static final int SLACK_MS = 2_000;

  /** How long a watch may wait for a probe although its own time is up. */
  private static final int GRACE_MS = 500;

  private static final long NONE = -1;

  private enum Stage {
    /** No probe is under way. */
    IDLE,
    /** The probe waits for its next attempt. */
    RESTING,
    ASKED,
    /** The probe waits until its read index is applied. */
    APPLYING
  }

  private final NodeContext context;
  private final long intervalTicks;
  private final long limitTicks;

  private Stage stage = Stage.IDLE;

  /** Whether a watch has come since the last probe began. */
  private boolean wanted;

  private long beganAt;
  private long askedAt;
  private long retryAt;
  private long readIndex;

  /** This node has all that was committed before this tick; {@link #NONE} if that is unknown. */
  private long freshAt = NONE;

  public FreshnessProbe(NodeContext context) {
    this.context = context;
    this.intervalTicks = context.config.ticks(INTERVAL_MS);
    this.limitTicks =
        context.config.ticks(SLACK_MS) + 3L * context.config.raft().electionTicksMax();
  }

  /** Takes note of a new watch. */
  public void want() {
    wanted = true;
  }

  /**
   * @param watched whether some watches are waiting
   */
  public void tick(boolean watched) {
    // Watches learn of a large deletion only when it is finished.
    if (stage == Stage.APPLYING
        && context.store().appliedIndex() >= readIndex
        && !context.store().isUnfinished()) {
      stage = Stage.IDLE;
      freshAt = askedAt;
    }
    if (stage == Stage.IDLE && idleTicks(watched) < 0 && context.identity().inCluster()) {
      stage = Stage.RESTING;
      wanted = false;
      beganAt = context.now();
    }
    if (stage == Stage.RESTING && context.now() >= retryAt && context.raft().logFault() == null) {
      stage = Stage.ASKED;
      askedAt = context.now();
      context.ask(new Input.Read(TOKEN));
    }
  }

  /** Returns how many of the next ticks have nothing to do; negative if a probe is due. */
  public long idleTicks(boolean watched) {
    if (stage != Stage.IDLE) {
      return 0;
    }
    if (!wanted && !watched) {
      return Long.MAX_VALUE;
    }
    return freshAt == NONE ? -1 : freshAt + intervalTicks - context.now() - 1;
  }

  /** Raft has confirmed the probe's read index. */
  public void confirmed(long index) {
    stage = Stage.APPLYING;
    readIndex = index;
  }

  /** Raft has refused the probe's read, or has lost it. */
  public void refused() {
    stage = Stage.RESTING;
    retryAt = context.afterRest();
  }

  /** Returns whether this node may tell a watch that nothing has changed. */
  public boolean isFresh() {
    return freshAt != NONE && context.now() - freshAt <= intervalTicks + limitTicks;
  }

  /** Returns whether a short watch should wait a moment, because the first probe is under way. */
  public boolean isAboutToTell() {
    return !isFresh()
        && context.reachesLeader()
        && context.now() - beganAt < context.config.ticks(GRACE_MS);
  }

  /** Returns the failure that sends watches to other members; null unless the probe is overdue. */
  public @Nullable Failed refusal() {
    return stage == Stage.IDLE || context.now() - beganAt < limitTicks
        ? null
        : WatchFailures.missesChanges(context);
  }
}
