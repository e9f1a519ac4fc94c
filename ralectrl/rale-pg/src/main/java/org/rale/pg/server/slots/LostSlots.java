package org.rale.pg.server.slots;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;

/**
 * Remembers the slots that a change of the primary has lost: those that this server lacked at its
 * promotion, and those that it dropped when it followed another. Only the poll thread uses it.
 */
final class LostSlots {
  private final Host host;
  private final Path file;

  /** Dropped here, and not yet in the file. */
  private final Set<String> dropped = new TreeSet<>();

  /** The last report of this standby's primary. */
  private Inventory former = Inventory.NONE;

  LostSlots(Host host) {
    this.host = host;
    this.file = host.data().beside(Sibling.LOST_SLOTS);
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

  /** Returns the steps that drop these {@link StaleSlots}, and counts them as lost. */
  List<SlotPlan.Step> giveUp(List<String> slots) {
    List<SlotPlan.Step> steps = new ArrayList<>();
    for (String slot : slots) {
      if (!Inventory.NONE.withSettings(host.settings().ofCluster().values()).acceptsLossOf(slot)) {
        dropped.add(slot);
      }
      steps.add(
          new SlotPlan.Drop(
              slot,
              "this server has followed another primary, so the slot is lost, and could skip rows;"
                  + " create it on the primary, and resynchronize its client"));
    }
    return steps;
  }

  /**
   * Returns the warning. It outlasts this server's time as the primary.
   *
   * @param unneeded the slots whose clients are servers of the cluster
   */
  Optional<Problem> check(boolean primary, List<SlotRow> rows, List<String> unneeded) {
    List<String> recorded = Disk.read(file).lines().toList();
    Set<String> lost = new TreeSet<>(recorded);
    lost.addAll(dropped);
    // Release 0.8 kept the names where a reboot removes them.
    Path earlier = host.state("lost-slots");
    lost.addAll(Disk.read(earlier).lines().toList());
    if (primary) {
      slotsOf(former)
          .filter(slot -> !unneeded.contains(slot) && !former.acceptsLossOf(slot))
          .forEach(lost::add);
      rows.forEach(row -> lost.remove(row.name()));
    } else {
      slotsOf(former).forEach(lost::remove);
    }
    try {
      if (!List.copyOf(lost).equals(recorded)) {
        Disk.replace(file, String.join("\n", lost));
      }
      Files.deleteIfExists(earlier);
      dropped.clear();
      former = primary ? Inventory.NONE : former;
    } catch (IOException e) {
      // The next check tries again.
    }
    return lost.isEmpty()
        ? Optional.empty()
        : Optional.of(
            Problem.of(
                ProblemCode.SLOT_LOST,
                "the slot " + String.join(", ", lost) + " was lost when the primary changed",
                "create it on the primary and resynchronize its client or, if it is no longer"
                    + " needed, run rm "
                    + file));
  }
}
