package org.rale.pg.server.slots;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.postgres.Inventory;
import org.rale.postgres.Problem;
import org.rale.postgres.ProblemCode;

/**
 * Keeps the warning about a logical slot from ending at the very promotion that loses it. Only the
 * poll thread uses it.
 */
final class LostSlots {
  private final Host host;
  private final Path file;

  /** The last report of this standby's primary. */
  private Inventory former = Inventory.NONE;

  LostSlots(Host host) {
    this.host = host;
    this.file = host.state("lost-slots");
  }

  void follow(Inventory primary) {
    if (primary.version() > 0) {
      former = primary;
    }
  }

  /** Returns the warning of a primary that has these slots. */
  Optional<Problem> check(List<SlotRow> rows) {
    List<String> recorded = Disk.read(file).lines().toList();
    Set<String> lost = new TreeSet<>(recorded);
    String code = ProblemCode.SLOT_LOST_AT_FAILOVER.word();
    Stream.concat(former.logicalSlots().stream(), former.failoverSlots().stream())
        .filter(slot -> !former.accepts(code) && !former.accepts(code + ":" + slot))
        .forEach(lost::add);
    rows.forEach(row -> lost.remove(row.name()));
    try {
      if (!List.copyOf(lost).equals(recorded)) {
        Disk.overwrite(file, String.join("\n", lost));
      }
      former = Inventory.NONE;
    } catch (IOException e) {
      // The next check tries again.
    }
    return lost.isEmpty()
        ? Optional.empty()
        : Optional.of(
            Problem.of(
                ProblemCode.SLOT_LOST,
                "the former primary's logical slot "
                    + String.join(", ", lost)
                    + " does not exist here",
                "create it again and resynchronize its client or, if it is no longer needed, run rm "
                    + file));
  }
}
