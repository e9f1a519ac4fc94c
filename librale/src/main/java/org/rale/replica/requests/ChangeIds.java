package org.rale.replica.requests;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.StoreLimits;

/**
 * Assigns a client id and a sequence number to changes that arrive without them, so that the node
 * can retry them elsewhere and the table still applies each once (S-15).
 *
 * <p>The table remembers a bounded number of outcomes per client id, and reports an unknown outcome
 * for anything older. That must not happen to an unapplied change that many others have overtaken,
 * as when the leader throttles one connection while thousands of other changes pass. So while an
 * id's oldest pending change is that far behind, new changes get another id. There is at most one
 * more id than there are such changes, and each is reused when it has room.
 */
public final class ChangeIds {
  private final RandomGenerator random;
  private final List<Id> ids = new ArrayList<>();

  public ChangeIds(RandomGenerator random) {
    this.random = random;
    add();
  }

  private Id add() {
    Id id = new Id(random.nextLong() | 1, random.nextLong());
    ids.add(id);
    return id;
  }

  /** The origin for a new change. {@link #close} it when its outcome has been reported. */
  public Origin next(StoreCommand command, long appliedIndex) {
    int units = command.outcomeUnits();
    for (Id id : ids) {
      if (id.hasRoom(units)) {
        return id.next(units, appliedIndex);
      }
    }
    return add().next(units, appliedIndex);
  }

  public void close(Origin origin) {
    for (Id id : ids) {
      if (id.high == origin.clientHigh() && id.low == origin.clientLow()) {
        id.open.remove(origin.sequence());
        return;
      }
    }
  }

  private static final class Id {
    final long high;
    final long low;
    final TreeSet<Long> open = new TreeSet<>();

    /**
     * How many units the outcomes of all changes with this id count for. A change's sequence number
     * is the first of its own units. So the difference of two sequence numbers is what the table
     * has to remember in between.
     */
    long units;

    Id(long high, long low) {
      this.high = high;
      this.low = low;
    }

    /**
     * Whether the table would still remember the oldest open change if all others were made first.
     */
    boolean hasRoom(int newUnits) {
      return open.isEmpty()
          || units + newUnits - (open.first() - 1) <= StoreLimits.MAX_SESSION_OUTCOMES;
    }

    Origin next(int newUnits, long appliedIndex) {
      long sequence = units + 1;
      units += newUnits;
      open.add(sequence);
      return new Origin(high, low, sequence, open.first() - 1, false, appliedIndex);
    }
  }
}
