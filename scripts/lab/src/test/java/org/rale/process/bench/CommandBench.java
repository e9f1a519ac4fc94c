package org.rale.process.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.rale.process.Checkout;
import tools.jackson.core.JacksonException;

/**
 * scripts/bench/compare --case commands: how long a shell script waits for each {@link Feature},
 * first in a small store and then in a large one. The contenders take turns.
 */
final class CommandBench {
  /** The small store has this fraction of the large one's keys. */
  private static final int SMALL_DIVISOR = 500;

  private static final int MAX_ROUNDS = 15;

  private final int keys = Integer.getInteger("keys");
  private final double secondsOfRow = Integer.getInteger("seconds") / 4.0;
  private final boolean quick = Boolean.getBoolean("quick");
  private final List<Commands> contenders = new ArrayList<>();
  private final List<CommandTable.Row> rows = new ArrayList<>();

  private CommandBench() {}

  /** Takes the same system properties as {@link CompareBench}. */
  public static void main(String[] args) throws Exception {
    List<String> wanted = List.of(System.getProperty("case").split(","));
    for (String name : wanted) {
      if (Stream.of(Feature.values()).noneMatch(each -> each.matches(name))) {
        System.err.println("compare: there is no case \"" + name + "\" among the commands:");
        Stream.of(Feature.values()).forEach(each -> System.err.println("  " + each.caseName()));
        System.exit(2);
      }
    }
    List<Feature> features =
        Stream.of(Feature.values())
            .filter(each -> wanted.stream().anyMatch(each::matches))
            .toList();
    // An installation has the class archives.
    String archive = Checkout.ROOT.resolve("scripts/archive").toString();
    if (new ProcessBuilder(archive).inheritIO().start().waitFor() != 0) {
      System.exit(1);
    }
    Workspace workspace = new Workspace();
    try {
      CommandTable table = new CommandBench().run(workspace, features);
      System.out.println(System.getProperty("output").equals("json") ? table.json() : table.text());
    } catch (JacksonException | IOException | AssertionError e) {
      if (!workspace.isClosing()) {
        throw e;
      }
    }
  }

  private CommandTable run(Workspace workspace, List<Feature> features) throws Exception {
    List<CompareTable.Name> names = new ArrayList<>();
    for (Contender each : CompareBench.contenders(workspace.home)) {
      System.err.println("compare: starting three nodes of " + each.label());
      workspace.launch(() -> {
        each.start();
        return null;
      });
      names.add(new CompareTable.Name(each.key(), each.label()));
      contenders.add(
          each instanceof RaleCluster rale
              ? new RaleCommands(workspace, rale)
              : new EtcdCommands(workspace, (EtcdCluster) each));
    }
    for (boolean large : quick ? List.of(false) : List.of(false, true)) {
      int stored = large || quick ? keys : Math.max(1, keys / SMALL_DIVISOR);
      for (Feature feature : features) {
        measure(feature, feature.size(large, stored), stored);
      }
    }
    return new CommandTable(names, rows);
  }

  /** Adds a row of medians. A feature that is slow, or slow to prepare, runs only once. */
  private void measure(Feature feature, int size, int stored) throws Exception {
    List<List<Double>> times = new ArrayList<>();
    contenders.forEach(each -> times.add(new ArrayList<>()));
    fill(feature, stored);
    long start = System.nanoTime();
    int rounds = 0;
    do {
      fill(feature, stored);
      for (int turn = 0; turn < contenders.size(); turn++) {
        int index = (rounds + turn) % contenders.size();
        times.get(index).add(contenders.get(index).time(feature, size));
      }
      rounds++;
    } while (rounds < MAX_ROUNDS && Commands.msSince(start) < secondsOfRow * 1000);
    CommandTable.Row row = CommandTable.Row.of(feature, size, times);
    System.err.println("compare: " + row.text());
    rows.add(row);
  }

  private void fill(Feature feature, int stored) throws Exception {
    if (feature != Feature.IMPORT) {
      for (Commands each : contenders) {
        each.fill(stored);
      }
    }
  }
}
