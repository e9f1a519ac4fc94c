package org.rale.process.lab;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The database and the work that a seed has chosen. Any 20 consecutive seeds have every {@link
 * Work} and {@link Trait} that their versions allow.
 *
 * @param firstFaults those that were asked for, to precede the random ones
 * @param timeline that of a database with {@link Trait#OLD_AGE}
 */
public record Database(
    long seed, Set<Work> work, Set<Trait> traits, List<StandardFault> firstFaults, int timeline) {
  public static final Database TIDY = new Database(0, Set.of(), Set.of(), List.of(), 1);

  private static final int HIGH_TIMELINE = 46;

  /** For a test that only chooses its own steps by the seed. */
  static Database tidy(long seed) {
    return new Database(seed, Set.of(), Set.of(), List.of(), 1);
  }

  /**
   * @param forced names of work, traits and faults, separated by commas; "only" among them omits
   *     the random entries
   */
  static Database choose(long seed, String forced, Path programs) {
    List<String> names =
        new ArrayList<>(List.of(forced.toUpperCase(Locale.ROOT).replace('-', '_').split(",")));
    names.remove("");
    boolean only = names.remove("ONLY");
    Set<Work> work = new LinkedHashSet<>(take(Work.values(), names));
    Set<Trait> traits = new LinkedHashSet<>(take(Trait.values(), names));
    List<StandardFault> faults = take(StandardFault.values(), names);
    if (!names.isEmpty()) {
      throw new IllegalArgumentException("there is no work, trait or fault " + names.get(0));
    }
    if (!only) {
      SplittableRandom random = new SplittableRandom(seed);
      work.addAll(draw(Work.values(), seed, random, 2));
      traits.addAll(draw(Trait.DRAWN.toArray(Trait[]::new), seed, random, 3));
      if (seed % 5 == 3) {
        traits.add(Trait.LATE_ADDRESS);
      }
      if (seed % 2 == 0) {
        traits.addAll(draw(Trait.DIFFERENCES.toArray(Trait[]::new), seed, random, 1));
      }
    }
    // Of two that exclude each other, the earlier stays.
    List.copyOf(work).stream()
        .filter(other -> other != Work.QUIET)
        .forEach(other -> exclude(work, Work.QUIET, other));
    exclude(traits, Trait.SMALL_SEGMENTS, Trait.LARGE_SEGMENTS);
    exclude(traits, Trait.ARCHIVE_COMMAND, Trait.BACKUPS);
    if (traits.contains(Trait.ICU) && !supportsIcu(programs)) {
      traits.remove(Trait.ICU);
    }
    return new Database(seed, work, traits, faults, HIGH_TIMELINE);
  }

  private static boolean supportsIcu(Path programs) {
    return ClusterSpec.majorVersion(programs) >= 15
        && Unchecked.unchecked(
                () -> Files.readString(programs.resolve("postgres"), StandardCharsets.ISO_8859_1))
            .contains("ucol_open");
  }

  private static <E extends Enum<E>> List<E> take(E[] all, List<String> names) {
    List<E> named =
        names.stream()
            .flatMap(name -> Stream.of(all).filter(each -> each.name().equals(name)))
            .toList();
    named.forEach(each -> names.remove(each.name()));
    return named;
  }

  private static <E> List<E> draw(E[] all, long seed, SplittableRandom random, int further) {
    return IntStream.concat(
            IntStream.of((int) (seed % all.length)), random.ints(further, 0, all.length))
        .mapToObj(index -> all[index])
        .toList();
  }

  private static <E> void exclude(Set<E> chosen, E one, E other) {
    chosen.stream()
        .filter(Set.of(one, other)::contains)
        .skip(1)
        .findFirst()
        .ifPresent(chosen::remove);
  }

  public boolean has(Trait trait) {
    return traits.contains(trait);
  }

  public boolean prepares() {
    return work.contains(Work.PREPARED) || work.contains(Work.PREPARED_SAVEPOINTS);
  }

  /** Returns its lines for postgresql.conf. */
  Stream<String> settings() {
    return Stream.concat(
        traits.stream().flatMap(trait -> trait.settings.stream()),
        prepares() ? Stream.of("max_prepared_transactions = 10") : Stream.empty());
  }

  @Override
  public String toString() {
    return Stream.concat(work.stream(), traits.stream())
        .map(each -> each.name().toLowerCase(Locale.ROOT).replace('_', '-'))
        .collect(Collectors.joining(","));
  }
}
