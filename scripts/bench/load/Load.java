import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * The client of scripts/bench/compare, the same for all systems but for their {@link Driver}. A
 * fixed number of operations are under way, and each one that ends starts the next. Each line of
 * its input asks for a measurement, and is answered with an object of JSON. The process stays for
 * all of them, so that its code is compiled only once.
 *
 * <p>A line has settings NAME=VALUE, with tabs in between: protocol (one of DRIVERS), address and
 * authority (see {@link Driver#open}), operation (fill, mix, or one of {@link Driver.Operation}),
 * keys, value_bytes, outstanding, connections, warm_up, seconds, direct (for jetcd), and nodes: the
 * ids of the servers' processes.
 */
final class Load implements Driver.Ended {
  private static final long MOST_NANOS = 3_600_000_000_000L;
  private static final int PATIENCE_S = 120;
  private static final int READS_PERCENT = 90;

  /** By name: the classes of the others are there only if their libraries are. */
  private static final Map<String, String> DRIVERS =
      Map.of(
          "rale", "RaleDriver",
          "etcd", "EtcdDriver",
          "zookeeper", "ZooKeeperDriver",
          "sofajraft", "SofaJRaftDriver");

  private final String wanted = System.getProperty("operation");
  private final boolean fills = wanted.equals("fill");
  private final boolean mixes = wanted.equals("mix");
  private final Driver.Operation operation =
      fills || mixes
          ? Driver.Operation.PUT
          : Driver.Operation.valueOf(wanted.toUpperCase(Locale.ROOT).replace('-', '_'));
  private final int keys = Integer.getInteger("keys");
  private final int outstanding = Integer.getInteger("outstanding");
  private final byte[][] values = new byte[1_024][Integer.getInteger("value_bytes")];
  private final Driver[] drivers = new Driver[Integer.getInteger("connections")];
  private final int[] filling = new int[outstanding];
  private final boolean[] reads = new boolean[outstanding];
  private final long[] starts = new long[outstanding];
  private final Recorder recorder = new Recorder(1_000, MOST_NANOS, 3);
  private final LongAdder errors = new LongAdder();
  private final AtomicInteger filled = new AtomicInteger();
  private final CountDownLatch slots = new CountDownLatch(outstanding);
  private volatile boolean stop;
  private volatile String sample = "";

  public static void main(String[] args) {
    try (Scanner lines = new Scanner(System.in, StandardCharsets.UTF_8)) {
      while (lines.hasNextLine()) {
        for (String setting : lines.nextLine().split("\t")) {
          String[] parts = setting.split("=", 2);
          System.setProperty(parts[0], parts[1]);
        }
        Load load = new Load();
        load.run();
        for (Driver driver : load.drivers) {
          driver.close();
        }
      }
    } catch (Exception e) {
      fail(e);
    }
    // The threads of some clients would go on.
    System.exit(0);
  }

  /** Threads that fail for the same reason wait here for the end. */
  private static synchronized void fail(Exception cause) {
    cause.printStackTrace();
    System.exit(1);
  }

  private void run() throws Exception {
    for (byte[] value : values) {
      for (int index = 0; index < value.length; index++) {
        value[index] = (byte) ('a' + random(26));
      }
    }
    for (int index = 0; index < drivers.length; index++) {
      Class<?> driver = Class.forName(DRIVERS.get(System.getProperty("protocol")));
      drivers[index] = (Driver) driver.getDeclaredConstructor().newInstance();
      drivers[index].open(
          System.getProperty("address"), System.getProperty("authority"), operation, this);
    }
    for (int slot = 0; slot < outstanding; slot++) {
      next(slot);
    }
    for (Driver driver : drivers) {
      driver.flush();
    }
    if (fills) {
      slots.await();
      System.out.println("{}");
      return;
    }
    Thread.sleep((long) (Double.parseDouble(System.getProperty("warm_up")) * 1000));
    recorder.reset();
    errors.reset();
    sample = "";
    long start = System.nanoTime();
    Duration before = processorTime();
    Duration ownBefore = processorTime(ProcessHandle.current());
    Thread.sleep((long) (Double.parseDouble(System.getProperty("seconds")) * 1000));
    stop = true;
    if (!slots.await(PATIENCE_S, TimeUnit.SECONDS)) {
      throw new IllegalStateException(slots.getCount() + " operations have not ended");
    }
    Duration used = processorTime().minus(before);
    Duration own = processorTime(ProcessHandle.current()).minus(ownBefore);
    print((System.nanoTime() - start) / 1e9, used, own, recorder.getIntervalHistogram());
  }

  /** Of the nodes and of the processes that they have started. */
  private static Duration processorTime() {
    return Stream.of(System.getProperty("nodes").split(","))
        .map(id -> ProcessHandle.of(Long.parseLong(id)).orElseThrow())
        .flatMap(node -> Stream.concat(Stream.of(node), node.descendants()))
        .map(Load::processorTime)
        .reduce(Duration.ZERO, Duration::plus);
  }

  private static Duration processorTime(ProcessHandle process) {
    return process.info().totalCpuDuration().orElse(Duration.ZERO);
  }

  private void print(double seconds, Duration used, Duration own, Histogram latencies) {
    long operations = latencies.getTotalCount();
    System.out.printf(
        Locale.ROOT,
        "{\"errors\":%d,\"sample\":\"%s\",\"operations_per_second\":%.1f,\"p50_ms\":%.3f,"
            + "\"p99_ms\":%.3f,\"processor_ms\":%.4f,\"client_ms\":%.4f}%n",
        errors.sum(),
        sample.replaceAll("[^ -~]|[\"\\\\]", "?"),
        operations / seconds,
        latencies.getValueAtPercentile(50) / 1e6,
        latencies.getValueAtPercentile(99) / 1e6,
        used.toNanos() / 1e6 / Math.max(1, operations),
        own.toNanos() / 1e6 / Math.max(1, operations));
  }

  private static int random(int bound) {
    return ThreadLocalRandom.current().nextInt(bound);
  }

  /** Starts the next operation in a slot, or counts the slot out where there is none any more. */
  private void next(int slot) {
    if (fills) {
      filling[slot] = filled.getAndIncrement();
    }
    if (stop || filling[slot] >= keys) {
      slots.countDown();
    } else {
      start(slot);
    }
  }

  private void start(int slot) {
    Driver.Operation next = mixes && random(100) < READS_PERCENT ? Driver.Operation.GET : operation;
    reads[slot] =
        switch (next) {
          case GET, LOCAL, ETCDCTL_GET -> true;
          default -> false;
        };
    Driver driver = drivers[slot % drivers.length];
    byte[] value = values[random(values.length)];
    starts[slot] = System.nanoTime();
    try {
      if (fills) {
        driver.fill(slot, key(filling[slot]), value);
      } else {
        // The event of a change tells the slot by its key.
        int key = operation == Driver.Operation.WATCH ? slot : random(keys);
        driver.start(slot, next, key(key), value);
      }
    } catch (Exception e) {
      fail(e);
    }
  }

  @Override
  public void ended(int slot, int valueBytes) {
    if (reads[slot] && valueBytes != values[0].length) {
      failed(slot, "a value of " + valueBytes + " bytes");
      return;
    }
    recorder.recordValue(Math.min(MOST_NANOS, System.nanoTime() - starts[slot]));
    next(slot);
  }

  @Override
  public void failed(int slot, String why) {
    errors.increment();
    sample = why;
    if (!fills) {
      next(slot);
    } else if (errors.sum() <= keys) {
      start(slot);
    } else {
      fail(new IllegalStateException("keys can't be put: " + why));
    }
  }

  /** "bench/" and nine digits. */
  private static byte[] key(int number) {
    byte[] key = "bench/000000000".getBytes(StandardCharsets.US_ASCII);
    int rest = number;
    for (int place = key.length - 1; rest > 0; place--) {
      key[place] = (byte) ('0' + rest % 10);
      rest /= 10;
    }
    return key;
  }
}
