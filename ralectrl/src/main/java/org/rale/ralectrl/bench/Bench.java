package org.rale.ralectrl.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.request.ErrorCode;

/** Runs one benchmark: puts missing keys if the operation needs them, warms up, and measures. */
public final class Bench {
  /**
   * How many requests are in flight while keys are put or deleted. With large values there are
   * fewer, so that all values together have at most {@link #PASS_BYTES}.
   */
  private static final int PASS_OUTSTANDING = 256;

  private static final int PASS_BYTES = 16 << 20;

  /** How often to go through the keys until all are done. */
  private static final int MAX_PASSES = 10;

  private static final Duration SECOND = Duration.ofSeconds(1);

  private final BenchSettings settings;
  private final List<ServerAddress> servers;
  private final ConnectionSecurity access;
  private final Output output;
  private final boolean terminal;
  private final byte[] text;
  private final AtomicBoolean stopped = new AtomicBoolean();

  /**
   * @param servers at least one
   * @param terminal whether to show the progress
   */
  public Bench(
      BenchSettings settings,
      List<ServerAddress> servers,
      ConnectionSecurity access,
      Output output,
      boolean terminal) {
    this.settings = settings;
    this.servers = List.copyOf(servers);
    this.access = access;
    this.output = output;
    this.terminal = terminal;
    this.text = RequestLines.text(settings);
  }

  /**
   * Ends the benchmark. What was measured until then is still reported. Any thread may call this.
   */
  public void stop() {
    stopped.set(true);
  }

  public boolean isStopped() {
    return stopped.get();
  }

  /**
   * Puts the keys that are missing, or have a value of another size.
   *
   * @return how many there were
   */
  public int fill() throws Failure, IOException {
    BitSet left = all();
    pass(KeySweep.Step.CHECK, left, "looking for keys", 1);
    int missing = left.cardinality();
    for (int pass = 1; pass <= MAX_PASSES && !left.isEmpty() && !stopped.get(); pass++) {
      pass(KeySweep.Step.PUT, left, "putting keys", pass);
    }
    // A linearizable read waits until the server has applied these changes. After it, GET LOCAL
    // finds them, too.
    BitSet last = new BitSet();
    last.set(settings.keys() - 1);
    pass(KeySweep.Step.CHECK, last, "looking for keys", 1);
    return missing;
  }

  /** Deletes all keys of the benchmark. */
  public void clean() throws Failure, IOException {
    BitSet left = all();
    for (int pass = 1; pass <= MAX_PASSES && !left.isEmpty() && !stopped.get(); pass++) {
      pass(KeySweep.Step.DELETE, left, "deleting keys", pass);
    }
  }

  private BitSet all() {
    BitSet all = new BitSet(settings.keys());
    all.set(0, settings.keys());
    return all;
  }

  /**
   * Makes one pass over the remaining keys.
   *
   * @param left the numbers of the remaining keys; those that are done are removed
   * @param attempt the number of this pass, from 1
   * @throws Failure if keys remain after the last pass
   */
  private void pass(KeySweep.Step step, BitSet left, String what, int attempt)
      throws Failure, IOException {
    int keys = left.cardinality();
    KeySweep pass = new KeySweep(step, settings, left);
    int outstanding = Math.clamp(PASS_BYTES / settings.valueBytes(), 1, PASS_OUTSTANDING);
    Lane lane = lane(outstanding, pass, stopped::get);
    lane.connect();
    try (Drivers drivers = new Drivers(List.of(lane))) {
      while (!drivers.isDoneWithin(SECOND)) {
        progress(
            String.format(
                Locale.ROOT, "%s: %d %%", what, (int) (100L * pass.handled() / Math.max(1, keys))));
      }
    } finally {
      progress("");
    }
    if (step != KeySweep.Step.CHECK && attempt == MAX_PASSES && !left.isEmpty()) {
      throw Failure.of(
          ExitCode.FAILED,
          ErrorCode.INTERNAL,
          "%s: %d of %d are not done".formatted(what, left.cardinality(), settings.keys()),
          pass.errors().counts().stream().map(ErrorKinds.Count::sample).toList(),
          null);
    }
  }

  private Lane lane(int outstanding, Work work, BooleanSupplier stop) {
    RequestLines lines = new RequestLines(settings, text);
    Connector connector = new Connector(servers, access, settings.timeout());
    return new Lane(connector, outstanding, lines, work, stop);
  }

  /** Warms up and measures. Returns null if it was stopped during the warm-up. */
  public @Nullable BenchReport measure() throws Failure, IOException {
    Tally tally = new Tally();
    AtomicBoolean over = new AtomicBoolean();
    BooleanSupplier stop = () -> over.get() || stopped.get();
    List<Lane> lanes = new ArrayList<>();
    SplittableRandom random = new SplittableRandom(settings.seed());
    int connections = settings.connections();
    for (int index = 0; index < connections; index++) {
      int outstanding = (settings.outstanding() + index) / connections;
      lanes.add(lane(outstanding, new RandomWork(settings, random.split(), tally), stop));
    }
    for (Lane lane : lanes) {
      lane.connect();
    }
    try (Drivers drivers = new Drivers(lanes)) {
      showProgress(drivers, tally, settings.warmUp(), "warm-up");
      if (stopped.get()) {
        return null;
      }
      tally.restart();
      long start = System.nanoTime();
      showProgress(drivers, tally, settings.measured(), settings.operation().word());
      boolean interrupted = stopped.get();
      over.set(true);
      drivers.awaitDone();
      double seconds = (System.nanoTime() - start) / 1e9;
      tally.countNew();
      return new BenchReport(
          settings,
          servers,
          lanes.getFirst().server(),
          seconds,
          interrupted,
          tally.latencies(),
          tally.errors().counts());
    } finally {
      over.set(true);
      progress("");
    }
  }

  /** Shows the progress once a second, until the time is over or the benchmark is stopped. */
  private void showProgress(Drivers drivers, Tally tally, Duration time, String what)
      throws IOException {
    long start = System.nanoTime();
    long shownAt = start;
    Duration left = time;
    while (!left.isZero() && !left.isNegative() && !stopped.get()) {
      drivers.isDoneWithin(left.compareTo(SECOND) < 0 ? left : SECOND);
      long now = System.nanoTime();
      progress(
          String.format(
              Locale.ROOT,
              "%s: %d of %d s, %.0f operations/s, %d errors",
              what,
              (now - start) / 1_000_000_000,
              time.toSeconds(),
              tally.countNew() * 1e9 / (now - shownAt),
              tally.errors().total()));
      shownAt = now;
      left = time.minusNanos(now - start);
    }
  }

  private void progress(String line) throws IOException {
    if (terminal) {
      output.progress(line);
    }
  }
}
