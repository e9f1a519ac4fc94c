package org.rale.replica.leases;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.rale.dstore.LeaseItem;
import org.rale.replica.node.NodeContext;

/** When each lease ends, and which ones are ending, during one term of this leader. */
public final class Deadlines {
  /**
   * No further lease is ended while those that are ending have this many keys together, because the
   * entry that ends a lease deletes all its keys (S-16). The last one may bring more.
   */
  private static final int MOST_ENDING_KEYS = 4_096;

  /** A lease and the tick of its deadline. */
  private record Due(long tick, long lease) {}

  /**
   * A lease whose end was proposed.
   *
   * @param since the tick of the last proposal
   * @param cost what it counts for: the number of its keys, and 1 for itself
   */
  private record Ending(long since, int cost) {}

  private final NodeContext context;
  private final Renewals renewals;
  private final Map<Long, Due> deadlines = new HashMap<>();
  private final TreeSet<Due> inOrder =
      new TreeSet<>(Comparator.comparingLong(Due::tick).thenComparingLong(Due::lease));
  private final Map<Long, Ending> ending = new LinkedHashMap<>();
  private int endingCost;

  public Deadlines(NodeContext context, Renewals renewals) {
    this.context = context;
    this.renewals = renewals;
  }

  /** The lease, unless it has ended, or its end was proposed. */
  public @Nullable LeaseItem alive(long lease) {
    return ending.containsKey(lease) ? null : context.store().lease(lease);
  }

  /** Lets the lease end one ttl after its last renewal, which must be known, if it is alive. */
  public void update(long lease) {
    LeaseItem item = alive(lease);
    if (item != null) {
      forget(lease);
      long renewedAt = renewals.renewedAt(lease).orElseThrow();
      Due due = new Due(renewedAt + context.config.ticks(item.ttlMs()), lease);
      deadlines.put(lease, due);
      inOrder.add(due);
    }
  }

  /** The time that the lease has left, in milliseconds; its ttl while it has no deadline. */
  public long leftMs(LeaseItem item) {
    Due due = deadlines.get(item.id());
    long ms = due == null ? item.ttlMs() : (due.tick() - renewals.now()) * context.config.tickMs();
    return Math.clamp(ms, 0, item.ttlMs());
  }

  /** Notes that the end of the lease was proposed. */
  public void markEnding(LeaseItem item) {
    forget(item.id());
    Ending end = new Ending(renewals.now(), 1 + item.keys());
    ending.put(item.id(), end);
    endingCost += end.cost();
  }

  public void forget(long lease) {
    Due due = deadlines.remove(lease);
    if (due != null) {
      inOrder.remove(due);
    }
    Ending end = ending.remove(lease);
    if (end != null) {
      endingCost -= end.cost();
    }
  }

  /**
   * Proposes the expiry of each lease whose time is up.
   *
   * <p>That is repeated if the lease is still there when its entry is overdue. The first proposal
   * may have been refused, because too much waits for a majority or a hand-over is under way.
   */
  public void expire(LongConsumer propose) {
    long patience = context.writePatience();
    List<Long> again = new ArrayList<>();
    ending.forEach((lease, end) -> {
      if (renewals.now() - end.since() >= patience) {
        again.add(lease);
      }
    });
    again.forEach(lease -> end(lease, propose));
    while (!inOrder.isEmpty()
        && inOrder.first().tick() <= renewals.now()
        && endingCost < MOST_ENDING_KEYS) {
      end(inOrder.first().lease(), propose);
    }
  }

  private void end(long lease, LongConsumer propose) {
    LeaseItem item = context.store().lease(lease);
    forget(lease);
    if (item != null) {
      markEnding(item);
      propose.accept(lease);
    }
  }

  /** How many of the next ticks end no lease. */
  public long idleTicks() {
    if (!ending.isEmpty()) {
      return 0;
    }
    return inOrder.isEmpty() ? Long.MAX_VALUE : inOrder.first().tick() - renewals.now() - 1;
  }
}
