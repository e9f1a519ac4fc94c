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
 * Keeps the warning about a slot from ending at the very promotion that loses it. Only the poll
 * thread uses it.
 */
final class LostSlots {
  private final Path file;

  /** The last report of this standby's primary. */
  private Inventory former = Inventory.NONE;

  LostSlots(Host host) {
    this.file = host.state("lost-slots");
  }

  private static Stream<String> slotsOf(Inventory server) {
    Inventory.SlotStates states = server.slotStates();
    return Stream.of(
            server.physicalSlots(),
            server.logicalSlots(),
            server.failoverSlots(),
            states == null ? List.<String>of() : states.invalid())
        .flatMap(List::stream);
  }

  void follow(Inventory primary) {
    if (primary.version() > 0) {
      former = primary;
    }
  }

  /**
   * Returns the warning. It outlasts this server's time as the primary.
   *
   * @param unneeded the slots whose clients are servers of the cluster
   */
  Optional<Problem> check(boolean primary, List<SlotRow> rows, List<String> unneeded) {
    List<String> recorded = Disk.read(file).lines().toList();
    Set<String> lost = new TreeSet<>(recorded);
    if (primary) {
      String code = ProblemCode.SLOT_LOST_AT_FAILOVER.word();
      slotsOf(former)
          .filter(
              slot ->
                  !unneeded.contains(slot)
                      && !former.accepts(code)
                      && !former.accepts(code + ":" + slot))
          .forEach(lost::add);
      rows.forEach(row -> lost.remove(row.name()));
    } else {
      slotsOf(former).forEach(lost::remove);
    }
    try {
      if (!List.copyOf(lost).equals(recorded)) {
        Disk.overwrite(file, String.join("\n", lost));
      }
      former = primary ? Inventory.NONE : former;
    } catch (IOException e) {
      // The next check tries again.
    }
    return lost.isEmpty()
        ? Optional.empty()
        : Optional.of(
            Problem.of(
                ProblemCode.SLOT_LOST,
                "the slot "
                    + String.join(", ", lost)
                    + " was missing when this server was promoted",
                "create it on the primary and resynchronize its client or, if it is no longer"
                    + " needed, run rm "
                    + file));
  }
}
