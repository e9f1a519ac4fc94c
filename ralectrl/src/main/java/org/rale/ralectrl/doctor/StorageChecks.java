package org.rale.ralectrl.doctor;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import org.rale.postgres.Text;
import org.rale.request.Room;

/** Checks the speed of the disks, and the room in memory, below {@code max_size} and on disk. */
final class StorageChecks {
  /** The threshold of the alert on slow syncs. */
  private static final double SLOW_SYNC_MS = 100;

  /** With less than this beyond the data, the next rewrite of cluster.db can't succeed. */
  private static final long MIN_FREE_BYTES = 16 << 20;

  private StorageChecks() {}

  static List<Finding> syncs(Cluster cluster) {
    Check check = new Check("sync");
    List<String> times = new ArrayList<>();
    for (ExaminedNode node : cluster.serving(each -> each.decimal("sync_ms") >= 0)) {
      String time =
          String.format(Locale.ROOT, "%.1f ms on %s", node.decimal("sync_ms"), node.name());
      times.add(time);
      if (node.decimal("sync_ms") > SLOW_SYNC_MS) {
        check.warning(
            "a sync takes " + time + ", which delays writes and failovers",
            "Look for other programs that write to that disk (iostat -x 1), or move raled's data to"
                + " a faster one.");
      }
    }
    return times.isEmpty() ? List.of() : check.orOk("a sync takes " + String.join(", ", times));
  }

  static List<Finding> room(Cluster cluster) {
    Check check = new Check("room");
    ExaminedNode observer = cluster.observer().orElseThrow();
    long data = observer.number("live_bytes");
    String summary = "the data takes " + Text.size(data);

    long memoryLimit = observer.number("memory_limit_bytes");
    if (memoryLimit > 0) {
      long memory = observer.number("memory_bytes");
      limit(check, memory, memoryLimit, "its memory limit", observer.text("memory_warning"));
      summary += " and " + 100 * memory / memoryLimit + "% of its memory limit";
    }
    // Any node may become the leader, whose setting counts.
    cluster.serving(node -> node.number("max_size_bytes") > 0).stream()
        .min(Comparator.comparingLong(node -> node.number("max_size_bytes")))
        .ifPresent(
            node ->
                limit(
                    check,
                    data,
                    node.number("max_size_bytes"),
                    "max_size on " + node.name(),
                    "Delete keys, or raise max_size on all nodes and run rale-restart on each."));

    List<ExaminedNode> measured = cluster.serving(node -> node.number("disk_free_bytes") >= 0);
    measured.forEach(node -> disk(check, node));
    OptionalLong least = measured.stream().mapToLong(node -> node.number("disk_free_bytes")).min();
    return check.orOk(
        summary
            + (least.isEmpty()
                ? ""
                : "; the fullest disk has " + Text.size(least.getAsLong()) + " free"));
  }

  private static void limit(Check check, long used, long limit, String name, String hint) {
    String figures = " (%s of %s)".formatted(Text.size(used), Text.size(limit));
    switch (Room.of(used, limit)) {
      case NONE -> check.problem("the data has reached " + name + figures, hint);
      case LOW -> check.warning("the data has nearly reached " + name + figures, hint);
      case AMPLE -> {}
    }
  }

  private static void disk(Check check, ExaminedNode node) {
    long free = node.number("disk_free_bytes");
    long needed = node.number("live_bytes") + node.number("disk_reserve_bytes");
    String message =
        "the disk of %s has %s free, and cluster.db may need %s more"
            .formatted(node.name(), Text.size(free), Text.size(needed));
    String hint =
        "Free some space there. A node with a full disk neither votes nor acknowledges writes.";
    if (free < node.number("live_bytes") + MIN_FREE_BYTES) {
      check.problem(message, hint);
    } else if (free < needed) {
      check.warning(message, hint);
    }
  }
}
