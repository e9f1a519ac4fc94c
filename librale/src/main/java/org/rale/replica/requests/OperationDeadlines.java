package org.rale.replica.requests;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The unanswered requests by deadline. A flood has thousands of requests but few different ticks,
 * so only the ticks are sorted.
 */
final class OperationDeadlines {
  /** For each tick, its requests by id, in the order in which they were added. None is empty. */
  private final NavigableMap<Long, Map<Long, Operation>> byTick = new TreeMap<>();

  void add(Operation operation) {
    byTick
        .computeIfAbsent(operation.deadline, _ -> new LinkedHashMap<>())
        .put(operation.id, operation);
  }

  void remove(Operation operation) {
    Map<Long, Operation> same = byTick.get(operation.deadline);
    if (same != null && same.remove(operation.id) != null && same.isEmpty()) {
      byTick.remove(operation.deadline);
    }
  }

  /** Returns the earliest deadline; {@link Long#MAX_VALUE} if there is no request. */
  long first() {
    return byTick.isEmpty() ? Long.MAX_VALUE : byTick.firstKey();
  }

  /** Returns the requests whose deadline is at most this tick, the earliest first. */
  List<Operation> through(long tick) {
    if (first() > tick) {
      return List.of();
    }
    List<Operation> due = new ArrayList<>();
    byTick.headMap(tick, true).values().forEach(same -> due.addAll(same.values()));
    return due;
  }
}
