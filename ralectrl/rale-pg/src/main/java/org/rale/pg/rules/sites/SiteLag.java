package org.rale.pg.rules.sites;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.ArrayList;
import java.util.List;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Text;
import org.rale.pg.rules.model.Wal;

/**
 * Measures how many seconds of commits a disaster would lose. It compares positions, and uses only
 * this machine's clock. No decision of an agent depends on it.
 */
final class SiteLag {

  private static final int MAX_SAMPLES = 256;

  /** The writing site had no WAL beyond this position at this time. */
  private record Sample(long at, Position written) {}

  /** The samples that the following site has yet to reach, the oldest first. */
  private final List<Sample> samples = new ArrayList<>();

  /** The latest time for which the following site is known to have all WAL. */
  private long safeAt = LONG_AGO;

  /** Notes how far the primary had written at a time. */
  void written(long at, Position position) {
    int last = samples.size() - 1;
    if (last >= 0 && samples.get(last).written().equals(position)) {
      samples.remove(last);
    } else if (samples.size() >= MAX_SAMPLES) {
      // Fewer samples can only overstate the loss.
      for (int index = last; index > 0; index -= 2) {
        samples.remove(index);
      }
    }
    samples.add(new Sample(at, position));
  }

  /** Notes the WAL that a following server has. */
  void received(Wal wal) {
    for (int index = samples.size() - 1; index >= 0; index--) {
      if (wal.includes(samples.get(index).written())) {
        safeAt = Math.max(safeAt, samples.get(index).at());
        samples.subList(0, index + 1).clear();
        return;
      }
    }
  }

  /** Returns {@link Text#UNKNOWN} until the following site has reached a sample. */
  long seconds(long now) {
    return safeAt == LONG_AGO ? Text.UNKNOWN : (now - safeAt) / 1000;
  }

  /** Returns for how long there has been WAL that the other site lacks, or a lower bound. */
  long unreachedMs(long now) {
    long first = samples.isEmpty() ? now : samples.getFirst().at();
    return now - (safeAt == LONG_AGO ? first : safeAt);
  }

  void forget() {
    samples.clear();
    safeAt = LONG_AGO;
  }
}
