package org.rale.process.bench;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.rale.process.load.Driver;
import org.rale.process.load.JetcdDriver;
import org.rale.process.load.Operation;
import org.rale.process.load.Protocol;
import org.rale.process.load.TextDriver;
import tools.jackson.databind.ObjectMapper;

/**
 * The program behind {@link LoadProcess}. It reads a {@link Workload} from each line of its input,
 * keeps a fixed number of operations in flight, and prints a {@link Measurement}. One process runs
 * all workloads, so that its code is compiled only once.
 */
final class LoadClient implements Driver.Listener {
  private static final long MAX_LATENCY_NANOS = TimeUnit.HOURS.toNanos(1);
  private static final int DRAIN_TIMEOUT_SECONDS = 120;
  private static final int MIX_READ_PERCENT = 90;

  private final Workload workload;
  private final boolean fills;
  private final boolean mixes;
  private final Operation operation;
  private final byte[][] values = new byte[1_024][Workload.VALUE_BYTES];
  private final Driver[] drivers;

  // By slot. A slot has one operation in flight.
  private final int[] keyToFill;
  private final boolean[] isRead;
  private final long[] startNanos;

  private final Recorder latencies = new Recorder(1_000, MAX_LATENCY_NANOS, 3);
  private final LongAdder errors = new LongAdder();
  private final AtomicInteger nextKeyToFill = new AtomicInteger();
  private final CountDownLatch busySlots;
  private volatile boolean stopping;
  private volatile String lastError = "";

  private LoadClient(Workload workload) {
    this.workload = workload;
    String name = workload.shape().operation();
    fills = name.equals("fill");
    mixes = name.equals("mix");
    operation =
        fills || mixes
            ? Operation.PUT
            : Operation.valueOf(name.toUpperCase(Locale.ROOT).replace('-', '_'));
    int slots = workload.shape().outstanding();
    drivers = new Driver[workload.shape().connections()];
    keyToFill = new int[slots];
    isRead = new boolean[slots];
    startNanos = new long[slots];
    busySlots = new CountDownLatch(slots);
    for (byte[] value : values) {
      for (int index = 0; index < value.length; index++) {
        value[index] = (byte) ('a' + random(26));
      }
    }
  }

  public static void main(String[] args) {
    ObjectMapper json = new ObjectMapper();
    try (BufferedReader input =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        Measurement result = new LoadClient(json.readValue(line, Workload.class)).run(input);
        System.out.println(json.writeValueAsString(result));
      }
    } catch (Exception e) {
      exit(e);
    }
    // Some client libraries leave threads running.
    System.exit(0);
  }

  /** Synchronized, so that threads which fail for the same reason print it once. */
  private static synchronized void exit(Exception cause) {
    cause.printStackTrace();
    System.exit(1);
  }

  private Driver connect() throws Exception {
    Workload.Target target = workload.target();
    return switch (target.driver()) {
      case "text" -> new TextDriver(target.address(), target.authority(), this);
      case "jetcd", "jetcd-direct" ->
          new JetcdDriver(
              target.address(),
              target.authority(),
              target.driver().equals("jetcd-direct"),
              operation,
              this);
      // Its library is not part of the build, so scripts/bench/compare compiles this driver.
      case "zookeeper" ->
          Class.forName("ZooKeeperDriver")
              .asSubclass(Driver.class)
              .getConstructor(String.class, Driver.Listener.class)
              .newInstance(target.address(), this);
      default ->
          Protocol.valueOf(target.driver().toUpperCase(Locale.ROOT))
              .connect(target.address(), this);
    };
  }

  private Measurement run(BufferedReader input) throws Exception {
    for (int index = 0; index < drivers.length; index++) {
      drivers[index] = connect();
    }
    for (int slot = 0; slot < startNanos.length; slot++) {
      next(slot);
    }
    for (Driver driver : drivers) {
      driver.flush();
    }
    sleep(workload.warmUpSeconds());
    latencies.reset();
    errors.reset();
    long start = System.nanoTime();
    Duration serversBefore = serverTime();
    Duration clientBefore = processorTime(ProcessHandle.current());
    if (fills) {
      busySlots.await();
    } else if (workload.seconds() == Workload.UNTIL_STOPPED) {
      System.out.println(LoadProcess.RUNNING);
      input.readLine();
    } else {
      sleep(workload.seconds());
    }
    stopping = true;
    if (!busySlots.await(DRAIN_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException(busySlots.getCount() + " operations got no reply");
    }
    double seconds = (System.nanoTime() - start) / 1e9;
    Duration servers = serverTime().minus(serversBefore);
    Duration client = processorTime(ProcessHandle.current()).minus(clientBefore);
    for (Driver driver : drivers) {
      driver.close();
    }
    Histogram histogram = latencies.getIntervalHistogram();
    long count = histogram.getTotalCount();
    return new Measurement(
        count / seconds,
        histogram.getValueAtPercentile(50) / 1e6,
        histogram.getValueAtPercentile(99) / 1e6,
        servers.toNanos() / 1e6 / Math.max(1, count),
        client.toNanos() / 1e6 / Math.max(1, count),
        errors.sum(),
        lastError);
  }

  private static void sleep(double seconds) throws InterruptedException {
    Thread.sleep((long) (seconds * 1000));
  }

  /** The processor time of the nodes and their child processes. */
  private Duration serverTime() {
    return workload.target().pids().stream()
        .map(pid -> ProcessHandle.of(pid).orElseThrow())
        .flatMap(node -> Stream.concat(Stream.of(node), node.descendants()))
        .map(LoadClient::processorTime)
        .reduce(Duration.ZERO, Duration::plus);
  }

  private static Duration processorTime(ProcessHandle process) {
    return process.info().totalCpuDuration().orElse(Duration.ZERO);
  }

  private static int random(int bound) {
    return ThreadLocalRandom.current().nextInt(bound);
  }

  /** Starts the slot's next operation, or retires the slot. */
  private void next(int slot) {
    if (fills) {
      keyToFill[slot] = nextKeyToFill.getAndIncrement();
    }
    if (stopping || keyToFill[slot] >= workload.keys()) {
      busySlots.countDown();
    } else {
      start(slot);
    }
  }

  private void start(int slot) {
    Operation next = mixes && random(100) < MIX_READ_PERCENT ? Operation.GET : operation;
    isRead[slot] =
        next == Operation.GET || next == Operation.LOCAL || next == Operation.ETCDCTL_GET;
    Driver driver = drivers[slot % drivers.length];
    byte[] value = values[random(values.length)];
    startNanos[slot] = System.nanoTime();
    try {
      if (fills) {
        driver.create(slot, key(keyToFill[slot]), value);
      } else {
        // A watcher tells the slot from the key of the event.
        driver.start(
            slot, next, key(next == Operation.WATCH ? slot : random(workload.keys())), value);
      }
    } catch (IOException e) {
      exit(e);
    }
  }

  @Override
  public void succeeded(int slot, int replyBytes) {
    if (isRead[slot] && replyBytes < Workload.VALUE_BYTES) {
      failed(slot, "a read returned only " + replyBytes + " bytes");
      return;
    }
    latencies.recordValue(Math.min(MAX_LATENCY_NANOS, System.nanoTime() - startNanos[slot]));
    next(slot);
  }

  @Override
  public void failed(int slot, String reason) {
    errors.increment();
    lastError = reason;
    if (!fills) {
      next(slot);
    } else if (errors.sum() <= workload.keys()) {
      start(slot);
    } else {
      exit(new IllegalStateException("could not create the keys: " + reason));
    }
  }

  /** "bench/" and nine digits. */
  private static byte[] key(int number) {
    byte[] key = "bench/000000000".getBytes(StandardCharsets.US_ASCII);
    int rest = number;
    for (int digit = key.length - 1; rest > 0; digit--) {
      key[digit] = (byte) ('0' + rest % 10);
      rest /= 10;
    }
    return key;
  }
}
