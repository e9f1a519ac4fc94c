package org.rale.sim;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Counts how often one or more runs reached each situation. */
public final class Coverage {

  /** A situation that a run can reach. Implemented by enums. */
  public interface Situation {
    int ordinal();

    /** Returns its name in the table, in the plural. */
    String words();

    /** Returns how often a thousand seeds must reach it. */
    double perThousandSeeds();

    /** Returns how many consecutive seeds it takes for its count to be meaningful. */
    default long enoughSeeds() {
      return 1_000;
    }
  }

  private final List<Situation> situations;
  private final long[] counts;

  public Coverage(Situation[] situations) {
    this.situations = List.of(situations);
    this.counts = new long[situations.length];
  }

  public void saw(Situation what) {
    counts[what.ordinal()]++;
  }

  public long of(Situation what) {
    return counts[what.ordinal()];
  }

  void add(Coverage other) {
    Arrays.setAll(counts, i -> counts[i] + other.counts[i]);
  }

  /** Describes each situation that was reached too rarely; empty if there were too few seeds. */
  List<String> missing(long seeds) {
    return situations.stream()
        .filter(what -> seeds >= what.enoughSeeds())
        .filter(what -> of(what) < what.perThousandSeeds() * seeds / 1_000)
        .map(what ->
            String.format(
                Locale.ROOT,
                "too few %s: %d in %d seeds, at least %.0f were to be expected",
                what.words(),
                of(what),
                seeds,
                Math.ceil(what.perThousandSeeds() * seeds / 1_000)))
        .toList();
  }

  public String table() {
    return situations.stream()
        .map(what -> String.format(Locale.ROOT, "%,14d  %s", of(what), what.words()))
        .collect(Collectors.joining("\n"));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Coverage coverage && Arrays.equals(counts, coverage.counts);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(counts);
  }

  @Override
  public String toString() {
    return table();
  }
}
