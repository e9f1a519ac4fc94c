package org.rale.process.bench;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.rale.process.Checkout;

/** Times a command that lists all keys, from its start to its exit: ralectrl or etcdctl. */
final class Listing {
  /** The form of each key that {@link LoadClient} writes, plain or in Base64. */
  private static final Pattern KEY = Pattern.compile("bench/\\d{9}|\"key\":\"YmVuY2gv");

  /** The unit of the times in /proc. */
  private static final int TICK_MS = 10;

  private final Contender contender;
  private final ProcessBuilder command;

  /**
   * @param operation list-keys, list-values or list-json
   */
  Listing(Contender contender, String operation) throws Exception {
    this.contender = contender;
    boolean etcd = contender.protocol().equals("etcd");
    String authority = contender.authority();
    List<String> words = new ArrayList<>();
    if (etcd) {
      String scheme = authority.isEmpty() ? "http://" : "https://";
      words.addAll(List.of("etcdctl", "--endpoints=" + scheme + contender.address()));
      words.addAll(List.of("--command-timeout=60s", "get", "--prefix", "bench/"));
    } else {
      words.addAll(List.of(contender.ralectrl().toString(), "--server", contender.address()));
      words.addAll(List.of("--timeout", "60", "KEYS", "bench/"));
    }
    if (!authority.isEmpty()) {
      words.addAll(List.of(etcd ? "--cacert" : "--tls-ca-file", authority));
    }
    words.addAll(
        switch (operation) {
          case "list-keys" -> etcd ? List.of("--keys-only") : List.<String>of();
          case "list-values" -> etcd ? List.<String>of() : List.of("--values");
          default -> etcd ? List.of("-w", "json") : List.of("--values", "-o", "json");
        });
    command = new ProcessBuilder(words).redirectError(Redirect.INHERIT);
    command.environment().keySet().removeIf(name -> name.startsWith("ETCD"));
    command.environment().put("ETCDCTL_API", "3");
  }

  /** Makes the class archives, which an installation has. */
  static void prepare() throws IOException, InterruptedException {
    run(new ProcessBuilder(Checkout.ROOT.resolve("scripts/archive").toString()).inheritIO());
  }

  /** Fails unless the command prints this many keys. */
  void verify(int keys, Path scratch) throws IOException, InterruptedException {
    run(command.redirectOutput(scratch.toFile()));
    long printed =
        KEY.matcher(Files.readString(scratch, StandardCharsets.ISO_8859_1)).results().count();
    Files.delete(scratch);
    if (printed != keys) {
      throw new IOException(command.command() + " printed " + printed + " of " + keys + " keys");
    }
  }

  /** Repeats the command for that long, at least once. Its output is discarded. */
  Measurement measure(double seconds) throws IOException, InterruptedException {
    command.redirectOutput(Redirect.DISCARD);
    List<Double> times = new ArrayList<>();
    long serverBefore = serverMs();
    long clientBefore = childrenMs();
    long start = System.nanoTime();
    long now = start;
    do {
      long before = now;
      run(command);
      now = System.nanoTime();
      times.add((now - before) / 1e6);
    } while (now - start < seconds * 1e9);
    times.sort(null);
    int runs = times.size();
    double median = times.get(runs / 2);
    return new Measurement(
        1000 / median,
        median,
        times.get(runs - 1),
        (double) (serverMs() - serverBefore) / runs,
        (double) (childrenMs() - clientBefore) / runs,
        0,
        "");
  }

  private static void run(ProcessBuilder builder) throws IOException, InterruptedException {
    int exitCode = builder.start().waitFor();
    if (exitCode != 0) {
      throw new IOException(builder.command() + ": exit code " + exitCode);
    }
  }

  private long serverMs() {
    return contender.nodes().stream()
        .mapToLong(node -> node.info().totalCpuDuration().orElse(Duration.ZERO).toMillis())
        .sum();
  }

  /** The processor time of this process's children that have ended: cutime and cstime. */
  private static long childrenMs() throws IOException {
    String status = Files.readString(Path.of("/proc/self/stat"));
    String[] fields = status.substring(status.lastIndexOf(") ") + 2).split(" ");
    return (Long.parseLong(fields[13]) + Long.parseLong(fields[14])) * TICK_MS;
  }
}
