package org.rale.process.lab;

import static org.rale.process.lab.Unchecked.unchecked;

import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.rale.process.lab.Spread.Run;

/** The program behind scripts/lab/test, with the arguments of {@link Selection}. */
public final class Runner {
  private static final Path RECORD = Path.of(System.getProperty("rale.lab.record", "/dev/null"));

  private final List<String> passedEarlier = Unchecked.textOf(RECORD).lines().toList();
  private final Report totals = new Report("");

  private Runner() {}

  public static void main(String[] names) {
    Spread spread = new Spread(programs(), Integer.getInteger("rale.lab.rotation", 0));
    // The longest go first, so that the run doesn't end with one of them alone.
    List<Run> runs =
        tests(names)
            .sorted(
                Comparator.comparing((TestMethod test) -> -test.cluster().limitSeconds())
                    .thenComparing(TestMethod::name))
            .flatMap(test -> runs(test, spread))
            .toList();
    Runner runner = new Runner();
    runner.runAll(
        runs.stream().filter(run -> !run.test().runsAlone()),
        Integer.getInteger("rale.lab.parallel", 1));
    runner.runAll(runs.stream().filter(run -> run.test().runsAlone()), 1);
    System.exit(runner.totals.finish());
  }

  private static Stream<Run> runs(TestMethod test, Spread spread) {
    long first = Long.getLong("rale.lab.seed", 1);
    return test.cluster().randomDatabase() || test.cluster().seeded()
        ? LongStream.range(first, first + Long.getLong("rale.lab.seeds", 1))
            .mapToObj(seed -> spread.runWithSeed(test, seed))
        : spread.runs(test).stream();
  }

  /** Checks the options, and returns the versions that {@code --spread} names. */
  private static NavigableMap<Integer, Path> programs() {
    NavigableMap<Integer, Path> programs = new TreeMap<>();
    try {
      ClusterSpec.fromProperties();
      System.getProperty("rale.lab.spread", "")
          .lines()
          .map(Path::of)
          .forEach(directory -> programs.put(ClusterSpec.majorVersion(directory), directory));
    } catch (RuntimeException e) {
      Selection.refuse(e.getMessage());
    }
    return programs;
  }

  private static Stream<TestMethod> tests(String[] names) {
    String tags = "laboratory & (" + System.getProperty("rale.lab.tags", "any()") + ")";
    TestPlan plan = Selection.discover(Runner.class.getPackageName(), tags, names, Map.of());
    return plan.getRoots().stream()
        .flatMap(root -> plan.getDescendants(root).stream())
        .flatMap(test -> test.getSource().stream())
        .filter(MethodSource.class::isInstance)
        .map(source -> new TestMethod(((MethodSource) source).getJavaMethod()));
  }

  private void runAll(Stream<Run> runs, int atOnce) {
    ExecutorService threads = Executors.newFixedThreadPool(atOnce);
    try {
      runs.map(each -> CompletableFuture.runAsync(() -> run(each), threads))
          .toList()
          .forEach(CompletableFuture::join);
    } finally {
      threads.shutdownNow();
    }
  }

  private void run(Run run) {
    if (passedEarlier.contains(run.name())) {
      totals.passedEarlier(run.name());
      return;
    }
    Method method = run.test().method();
    Report report = new Report(run.label());
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectMethod(method.getDeclaringClass(), method))
                .configurationParameters(run.options())
                .build(),
            report);
    totals.add(report);
    if (report.hasPassed()) {
      unchecked(() ->
          Files.writeString(
              RECORD, run.name() + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND));
    }
  }
}
