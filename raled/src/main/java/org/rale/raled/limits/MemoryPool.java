package org.rale.raled.limits;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Memory that the connections of all protocols share (S-16). Each has an {@link Account}.
 *
 * <p>A small account is never refused, so a client with short messages notices no flood. A large
 * one may grow while a quarter of the pool is free. That quarter is reserved for medium accounts,
 * such as those of clients that pipeline short requests. A message of any length is admitted while
 * there is room at all, so the pool may be overdrawn by one message. If the node has lowered the
 * limit, the overdraft is bounded too.
 */
public final class MemoryPool {
  private static final long MAX_MEDIUM_BYTES = 256 << 10;

  /** Under a lowered limit, a reply with the longest value is still admitted. */
  private static final long LONGEST_VALUE_BYTES = 3 << 20;

  private final long usualLimit;
  private volatile long limit;
  private final long maxSmallBytes;
  private final AtomicLong used = new AtomicLong();
  private final AtomicLong usedByMedium = new AtomicLong();
  private final AtomicLong refusals = new AtomicLong();

  /**
   * @param limit in bytes, for all accounts that are not small
   */
  public MemoryPool(long limit) {
    this.usualLimit = limit;
    this.limit = limit;
    // The default of max_connections, on two ports.
    long perConnection = limit / (2 * ClientLimits.DEFAULT_CONNECTIONS);
    this.maxSmallBytes = Math.clamp(perConnection, 8 << 10, 64 << 10);
  }

  /** Changes the limit, up to the one that the pool was created with. */
  public void limitTo(long bytes) {
    limit = Math.min(usualLimit, bytes);
  }

  public boolean isOverdrawn() {
    return used.get() > limit;
  }

  /** Whether a message of this length would be refused even if the pool were empty. */
  public boolean isTooLong(long bytes) {
    return limit < usualLimit && bytes > Math.max(LONGEST_VALUE_BYTES, 4 * limit);
  }

  /** The bytes in all accounts that are not small. */
  public long used() {
    return used.get();
  }

  /**
   * Opens an account.
   *
   * @param anonymous whether the connection still lacks a required login. Such connections get half
   *     of the pool at most
   */
  public Account open(BooleanSupplier anonymous) {
    return new Account(anonymous);
  }

  /** The memory that one connection holds, in bytes. Any thread may use it. */
  public final class Account {
    private final BooleanSupplier anonymous;
    private volatile long held;
    private boolean closed;
    private long refusalsSeen;

    private Account(BooleanSupplier anonymous) {
      this.anonymous = anonymous;
    }

    /** Adds the bytes if the pool has room, and returns whether it did. */
    public synchronized boolean tryAdd(long bytes) {
      if (isTooLong(bytes)) {
        // No other account is to blame, so this does not count for blocksOthers.
        return false;
      }
      if (bytes > 0 && !hasRoomFor(held + bytes)) {
        refusals.incrementAndGet();
        return false;
      }
      add(bytes);
      return true;
    }

    /** Adds bytes that are in use already, or releases them if the number is negative. */
    public void add(long bytes) {
      if (bytes != 0) {
        change(bytes);
      }
    }

    private synchronized void change(long bytes) {
      if (!closed) {
        count(held, -1);
        held += bytes;
        count(held, 1);
      }
    }

    /** Releases all bytes, and ignores later changes. */
    public synchronized void close() {
      add(-held);
      closed = true;
    }

    private void count(long size, int sign) {
      if (size > maxSmallBytes) {
        used.addAndGet(sign * size);
        if (size <= MAX_MEDIUM_BYTES) {
          usedByMedium.addAndGet(sign * size);
        }
      }
    }

    private boolean hasRoomFor(long size) {
      // Every read passes here, and there is usually room even for an anonymous connection.
      if (size <= maxSmallBytes || used.get() < limit / 8 * 3) {
        return true;
      }
      long quarter = limit / (anonymous.getAsBoolean() ? 8 : 4);
      return used.get() < 3 * quarter || (size <= MAX_MEDIUM_BYTES && usedByMedium.get() < quarter);
    }

    public long held() {
      return held;
    }

    /** Whether the account may not grow at present. */
    public boolean isExhausted() {
      return !hasRoomFor(held);
    }

    /** Whether the pool would admit a message of any length. */
    public boolean hasRoomForLongMessage() {
      return hasRoomFor(Long.MAX_VALUE);
    }

    /** Whether the account counts against the pool. */
    public boolean isPooled() {
      return held > maxSmallBytes;
    }

    /** Whether the account has outgrown the reserved quarter. */
    public boolean isLarge() {
      return held > MAX_MEDIUM_BYTES;
    }

    /** The most that one connection should hold for an unlimited time, so that others find room. */
    public long maxLastingBytes() {
      return limit / 16 * 9;
    }

    /** Whether the pool has refused a message since the last call, and this account is in it. */
    public synchronized boolean blocksOthers() {
      long before = refusalsSeen;
      refusalsSeen = refusals.get();
      return refusalsSeen != before && isPooled();
    }
  }
}
