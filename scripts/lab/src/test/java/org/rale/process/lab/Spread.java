package org.rale.process.lab;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.stream.Stream;

/**
 * Distributes the tests over the versions of PostgreSQL. A test's version doesn't depend on which
 * other tests are selected, so a failure can be repeated alone.
 *
 * @param programs the directory of each major version; if empty, the options decide for all tests
 * @param rotation moves every test on by that many versions
 */
record Spread(NavigableMap<Integer, Path> programs, int rotation) {
  /**
   * One execution of a test.
   *
   * @param label distinguishes it from the test's other executions
   * @param options replace the system properties of the same names
   */
  record Run(TestMethod test, String label, Map<String, String> options) {
    String name() {
      return test.name() + label;
    }
  }

  List<Run> runs(TestMethod test) {
    if (programs.isEmpty()) {
      return List.of(new Run(test, "", Map.of()));
    }
    return versions(test).stream().map(version -> run(test, version)).toList();
  }

  /** Returns the run for one of several seeds, which take the versions in turn. */
  Run runWithSeed(TestMethod test, long seed) {
    Run run = new Spread(programs, (int) seed).runs(test).get(0);
    Map<String, String> options = new HashMap<>(run.options());
    options.put("rale.lab.seed", Long.toString(seed));
    return new Run(test, run.label() + " with seed " + seed, options);
  }

  private List<Integer> versions(TestMethod test) {
    Versions needs = test.versions();
    List<Integer> suitable =
        programs.keySet().stream()
            .filter(version -> version >= needs.since())
            .filter(version -> !needs.upgrades() || version < programs.lastKey())
            .toList();
    if (suitable.isEmpty()) {
      // There it is skipped, with the reason.
      return List.of(programs.lastKey());
    }
    List<Integer> ends =
        Stream.of(suitable.get(0), suitable.get(suitable.size() - 1)).distinct().toList();
    if (needs.oldestAndNewest()) {
      return ends;
    }
    // Users upgrade from the oldest version, and to the newest.
    List<Integer> choices = needs.upgrades() ? ends : suitable;
    return List.of(
        choices.get(Math.floorMod((long) group(test).hashCode() + rotation, choices.size())));
  }

  /** A template costs more than most tests, so the few that need a special one stay together. */
  private static String group(TestMethod test) {
    WithCluster cluster = test.cluster();
    int servers = Math.max(2, cluster.servers());
    return servers == 2 && cluster.olderMachines().isEmpty()
        ? test.name()
        : servers + " " + cluster.olderMachines();
  }

  private Run run(TestMethod test, int version) {
    Map.Entry<Integer, Path> next = programs.higherEntry(version);
    return new Run(
        test,
        " on " + version,
        Map.of(
            "rale.lab.postgresql",
            programs.get(version).toString(),
            "rale.lab.newer",
            next == null ? "" : next.getValue().toString()));
  }
}
