package org.rale.raled.limits;

import io.netty.channel.Channel;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The memory that all clients share for long lines and long replies. Each connection also has
 * {@link ClientLimits#OWN_BYTES} of its own, so clients with short lines and replies are not
 * affected when the shared memory is used up. Half of it is kept from {@link AnonymousConnections}.
 */
public final class MemoryBudget {
  private final long bytes;
  private final AtomicLong left;

  /** The one share that may hold more than the budget has, see {@link Share#holdOrExceed}. */
  private final AtomicReference<@Nullable Share> exceedingShare = new AtomicReference<>();

  /**
   * @param bytes what all connections together may use beyond what each has of its own
   */
  public MemoryBudget(long bytes) {
    this.bytes = bytes;
    this.left = new AtomicLong(bytes);
  }

  public long left() {
    return left.get();
  }

  /** Returns a new share, which holds nothing yet. */
  public Share shareOf(Channel connection) {
    return new Share(this, () -> AnonymousConnections.include(connection));
  }

  private boolean tryTake(long bytes, long reserved) {
    if (left.addAndGet(-bytes) >= reserved) {
      return true;
    }
    left.addAndGet(bytes);
    return false;
  }

  /**
   * The memory that one connection holds for one purpose. Confined to the connection's event loop.
   */
  public static final class Share {
    private final MemoryBudget budget;
    private final BooleanSupplier ofStranger;
    private long held;

    public Share(MemoryBudget budget, BooleanSupplier ofStranger) {
      this.budget = budget;
      this.ofStranger = ofStranger;
    }

    private long reservedForOthers() {
      return ofStranger.getAsBoolean() ? budget.bytes / 2 : 0;
    }

    /**
     * Sets how many bytes are held. Returns false, and changes nothing, if the budget does not have
     * them.
     */
    public boolean hold(long bytes) {
      long more = sharedPart(bytes) - sharedPart(held);
      if (more > 0 && !budget.tryTake(more, reservedForOthers())) {
        return false;
      }
      if (more < 0) {
        budget.left.addAndGet(-more);
      }
      set(bytes);
      return true;
    }

    /**
     * Like {@link #hold}, but one share at a time may exceed the budget, until it has released its
     * shared memory. This prevents a deadlock: all memory could be held by connections whose
     * replies wait for memory, and which would release it once the replies were written. So one of
     * them can always continue.
     */
    public boolean holdOrExceed(long bytes) {
      if (hold(bytes)) {
        return true;
      }
      if (ofStranger.getAsBoolean() || !budget.exceedingShare.compareAndSet(null, this)) {
        return false;
      }
      take(bytes - held);
      return true;
    }

    /**
     * Changes the held bytes by {@code more}, which may be negative, even if the budget does not
     * have them. For memory that is already in use.
     */
    public void take(long more) {
      long next = held + more;
      budget.left.addAndGet(sharedPart(held) - sharedPart(next));
      set(next);
    }

    private void set(long bytes) {
      held = bytes;
      if (sharedPart(bytes) == 0) {
        budget.exceedingShare.compareAndSet(this, null);
      }
    }

    /** Whether this connection uses shared memory and none is left. */
    public boolean exhausted() {
      return isShared() && budget.left.get() <= reservedForOthers();
    }

    /** Whether this connection uses memory that others may need. */
    public boolean isShared() {
      return sharedPart(held) > 0;
    }

    /** Whether less than half of the shared memory is left for this connection. */
    public boolean isScarce() {
      return budget.left() - reservedForOthers() < budget.bytes / 2;
    }

    /** How many bytes are held. */
    public long held() {
      return held;
    }

    private static long sharedPart(long bytes) {
      return Math.max(0, bytes - ClientLimits.OWN_BYTES);
    }
  }
}
