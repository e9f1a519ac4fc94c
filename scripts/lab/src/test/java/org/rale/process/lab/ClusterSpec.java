package org.rale.process.lab;

import static org.rale.process.lab.Unchecked.unchecked;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Scanner;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;

/**
 * The parameters of a cluster, as {@link WithCluster} describes them.
 *
 * @param newer the programs of a later major version, if there are any
 * @param releases the release of each machine
 */
public record ClusterSpec(
    int servers,
    String mode,
    String failover,
    Path postgresql,
    @Nullable Path newer,
    List<Release> releases,
    List<String> settings,
    List<String> agentSettings,
    Database database) {
  static final WithCluster DEFAULTS = ClusterTest.class.getAnnotation(WithCluster.class);

  public ClusterSpec {
    require(servers >= 2 && servers <= 7, "servers must be between 2 and 7");
    require(mode.matches("on|strict|off"), "mode must be on, strict or off");
    require(failover.matches("fast|lease"), "failover must be fast or lease");
    requirePrograms(postgresql);
    for (Release release : releases) {
      require(Files.exists(release.jar("raled")), release.root() + " is not a built checkout");
    }
  }

  /** Returns the cluster that the system properties describe. */
  public static ClusterSpec fromProperties() {
    return of(DEFAULTS, name -> Optional.ofNullable(System.getProperty(name)));
  }

  /** The values of {@code rale.lab.NAME} for one run of a test. */
  interface Options {
    Optional<String> get(String property);

    default String choose(String given, String name, String standard) {
      return given.isEmpty() ? get("rale.lab." + name).orElse(standard) : given;
    }
  }

  static ClusterSpec of(WithCluster given, Options options) {
    String bin = System.getenv().getOrDefault("RALE_PG_BIN", "/usr/lib/postgresql/15/bin");
    Path programs = Path.of(options.choose("", "postgresql", bin)).toAbsolutePath();
    long seed = Long.parseLong(options.choose("", "seed", "1"));
    Database database =
        given.randomDatabase()
            ? Database.choose(seed, options.choose("", "with", ""), programs)
            : given.seeded() ? Database.tidy(seed) : Database.TIDY;
    int servers =
        given.servers() > 0
            ? given.servers()
            : Integer.parseInt(
                options.choose("", "servers", database.has(Trait.THREE_SERVERS) ? "3" : "2"));
    String mode =
        options.choose(given.mode(), "mode", database.has(Trait.STRICT) ? "strict" : "on");
    Assumptions.assumeFalse(
        mode.equals("off") && given.failover().equals("fast"), "mode off has no fast failover");

    String newer = options.choose("", "newer", "");
    return new ClusterSpec(
        servers,
        mode,
        mode.equals("off") ? "lease" : options.choose(given.failover(), "failover", "fast"),
        programs,
        newer.isEmpty() ? null : Path.of(newer).toAbsolutePath(),
        releases(
            Math.max(3, servers),
            options.choose(given.olderMachines(), "olderMachines", ""),
            options.choose("", "older", "")),
        Stream.concat(Stream.of(given.settings()), database.settings()).toList(),
        List.of(given.agentSettings()),
        database);
  }

  private static List<Release> releases(int machines, String numbers, String older) {
    require(
        numbers.matches("|all|[1-%1$d](,[1-%1$d])*".formatted(machines)),
        "olderMachines must be \"all\" or numbers of machines");

    Assumptions.assumeTrue(numbers.isEmpty() || !older.isEmpty(), "no older release was given");
    return IntStream.rangeClosed(1, machines)
        .mapToObj(number ->
            numbers.equals("all") || numbers.contains(Integer.toString(number))
                ? new Release(unchecked(() -> Path.of(older).toRealPath()))
                : Release.CURRENT)
        .toList();
  }

  private static void requirePrograms(Path directory) {
    require(
        Files.isExecutable(directory.resolve("postgres")),
        "there is no PostgreSQL in " + directory);
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }

  /** Asks PostgreSQL's program, so that a test can be skipped before its cluster starts. */
  public int majorVersion() {
    return majorVersion(postgresql);
  }

  static int majorVersion(Path postgresql) {
    requirePrograms(postgresql);
    ProcessBuilder command = new ProcessBuilder(postgresql.resolve("postgres").toString(), "-V");
    try (Scanner output = new Scanner(unchecked(command::start).inputReader())) {
      return Integer.parseInt(output.findInLine("[0-9]+"));
    }
  }

  /** Returns {@link #newer}, for a test that declares {@link Versions#upgrades}. */
  public String upgradeTarget() {
    return Objects.requireNonNull(newer).toString();
  }

  ClusterSpec withCurrentRelease() {
    return new ClusterSpec(
        servers,
        mode,
        failover,
        postgresql,
        newer,
        releases.stream().map(any -> Release.CURRENT).toList(),
        settings,
        agentSettings,
        database);
  }

  ClusterSpec with(Database other) {
    return new ClusterSpec(
        servers, mode, failover, postgresql, newer, releases, settings, agentSettings, other);
  }

  public boolean isFast() {
    return failover.equals("fast");
  }

  public boolean isSynchronous() {
    return !mode.equals("off");
  }

  /** Whether writes go on while one server is away. */
  public boolean writesWithoutOneServer() {
    return servers > 2 || !mode.equals("strict");
  }
}
