package org.rale.dstore;

import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.function.Consumer;

/**
 * The changes of the latest command that are decided but not made yet, in their order. A command
 * may delete more keys than one turn has time for (S-16).
 */
final class PendingChanges {
  private record Run<T>(Iterator<T> items, Consumer<T> change) {
    /** Makes changes, at most {@code max}, and returns how many. */
    int make(int max) {
      int made = 0;
      for (; made < max && items.hasNext(); made++) {
        change.accept(items.next());
      }
      return made;
    }
  }

  private final ArrayDeque<Run<?>> runs = new ArrayDeque<>();
  private final Runnable afterLast;

  /**
   * @param afterLast runs whenever the last change has been made
   */
  PendingChanges(Runnable afterLast) {
    this.afterLast = afterLast;
  }

  boolean isEmpty() {
    return runs.isEmpty();
  }

  /** Adds a change for each of the items, which must stay as they are until then. */
  <T> void add(Iterable<T> items, Consumer<T> change) {
    Iterator<T> each = items.iterator();
    if (each.hasNext()) {
      runs.add(new Run<>(each, change));
    }
  }

  void makeAll() {
    make(Integer.MAX_VALUE);
  }

  /** Makes the next changes, at most {@code max}, and returns how many. */
  int make(int max) {
    int made = 0;
    while (made < max && !runs.isEmpty()) {
      Run<?> run = runs.element();
      made += run.make(max - made);
      if (!run.items().hasNext()) {
        runs.remove();
        if (runs.isEmpty()) {
          afterLast.run();
        }
      }
    }
    return made;
  }
}
