package org.rale.ralectrl.doctor;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import org.rale.agentkeys.Text;
import org.rale.diagnosis.Cluster;
import org.rale.diagnosis.ExaminedNode;
import org.rale.diagnosis.StoreDiagnosis;

/** Checks the speed of the disks, and the room in memory, below {@code max_size} and on disk. */
final class StorageChecks {
  /** The threshold of the alert on slow syncs. */
  private static final double SLOW_SYNC_MS = 100;

  private StorageChecks() {}

  static List<CheckResult> syncs(Cluster cluster) {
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

  static List<CheckResult> room(Cluster cluster) {
    Check check = new Check("room").with(new StoreDiagnosis(cluster).room());
    ExaminedNode observer = cluster.observer().orElseThrow();
    long data = observer.number("live_bytes");
    String summary = "the data takes " + Text.size(data);

    long memoryLimit = observer.number("memory_limit_bytes");
    if (memoryLimit > 0) {
      long memory = observer.number("memory_bytes");
      summary += " and " + 100 * memory / memoryLimit + "% of its memory limit";
    }
    List<ExaminedNode> measured = cluster.serving(node -> node.number("disk_free_bytes") >= 0);
    OptionalLong least = measured.stream().mapToLong(node -> node.number("disk_free_bytes")).min();
    return check.orOk(
        summary
            + (least.isEmpty()
                ? ""
                : "; the fullest disk has " + Text.size(least.getAsLong()) + " free"));
  }
}
