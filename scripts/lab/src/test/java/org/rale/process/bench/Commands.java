package org.rale.process.bench;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.rale.process.Until;
import tools.jackson.core.JacksonException;

/** How a shell script uses each {@link Feature} of one contender. */
abstract class Commands {
  /** The time of a feature that the contender lacks. */
  static final double NONE = Double.NaN;

  /** The prefixes of the keys that fill the store, that are on a lease, and that are watched. */
  static final String STORED = "bench/";

  static final String LEASED = "leased/";
  static final String WATCHED = "watched/";

  static final String LEASE_SECONDS = "600";

  /** The most steps that both systems allow in a transaction. */
  private static final int BATCH = 128;

  private static final int POLL_MS = 5;
  private static final int VALUES = 1_024;

  final Workspace workspace;
  final Path home;
  private final List<String> values = new ArrayList<>();

  /** The number of keys under {@link #STORED}. */
  int stored;

  /** A command that has exited with 0. */
  record Ended(List<String> command, double ms, String output) {
    /** The time, provided that the output has this text that many times. */
    double having(int times, String text) throws IOException {
      int found = 0;
      for (int at = output.indexOf(text); at >= 0; at = output.indexOf(text, at + text.length())) {
        found++;
      }
      if (found != times) {
        throw new IOException(command + " printed its result " + found + " times of " + times);
      }
      return ms;
    }
  }

  Commands(Workspace workspace) throws IOException {
    this.workspace = workspace;
    this.home = Files.createTempDirectory(workspace.home, "c");
    Random random = new Random(1);
    for (int count = 0; count < VALUES; count++) {
      StringBuilder value = new StringBuilder();
      random.ints(Workload.VALUE_BYTES, 'a', 'z' + 1).forEach(value::appendCodePoint);
      values.add(value.toString());
    }
  }

  /**
   * Prepares the feature's input, uses the feature once, and checks the result.
   *
   * @return the milliseconds that the use alone has taken, or {@link #NONE}
   */
  abstract double time(Feature feature, int size) throws Exception;

  /**
   * Writes the keys with these numbers in one transaction, and returns its revision.
   *
   * @param lease 0 for none
   */
  abstract long transact(String prefix, IntStream numbers, long lease) throws Exception;

  /** Writes that many keys without a command, and returns the first revision. */
  final long write(String prefix, int count, long lease) throws Exception {
    long first = Long.MAX_VALUE;
    for (int from = 0; from < count; from += BATCH) {
      IntStream numbers = IntStream.range(from, Math.min(count, from + BATCH));
      first = Math.min(first, transact(prefix, numbers, lease));
    }
    return first;
  }

  final void fill(int keys) throws Exception {
    if (stored != keys) {
      write(STORED, keys, 0);
      stored = keys;
    }
  }

  static String key(String prefix, int number) {
    return prefix + Integer.toString(1_000_000_000 + number).substring(1);
  }

  final String value(int number) {
    return values.get(number % VALUES);
  }

  final String valueOfLength(int bytes) {
    return value(0).repeat(bytes / Workload.VALUE_BYTES + 1).substring(0, bytes);
  }

  static List<String> join(List<String> first, String... more) {
    return Stream.concat(first.stream(), Stream.of(more)).toList();
  }

  /** Runs a command whose input and output are files. */
  final Ended run(List<String> command, String input) throws IOException, InterruptedException {
    Path out = home.resolve("out");
    Path errors = home.resolve("errors");
    ProcessBuilder builder =
        Contender.command(command)
            .redirectInput(Files.writeString(home.resolve("in"), input).toFile())
            .redirectOutput(out.toFile())
            .redirectError(errors.toFile());
    long start = System.nanoTime();
    int exitCode = builder.start().waitFor();
    double ms = msSince(start);
    String output = Files.readString(out, StandardCharsets.ISO_8859_1);
    // Deleted at once, so that a long output is never written to the nodes' disk.
    Files.delete(out);
    if (exitCode != 0) {
      throw new IOException(
          command + ": exit code " + exitCode + "\n" + Files.readString(errors) + output);
    }
    return new Ended(command, ms, output);
  }

  static double msSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1e6;
  }

  /** Waits until a node that is starting serves the read. {@link Until} polls too seldom. */
  static void awaitRead(Callable<Boolean> read) throws Exception {
    long start = System.nanoTime();
    Exception last = null;
    while (msSince(start) < 2 * Until.PATIENCE.toMillis()) {
      try {
        if (read.call()) {
          return;
        }
      } catch (IOException | JacksonException e) {
        last = e;
      }
      Thread.sleep(POLL_MS);
    }
    throw new IOException("a node that was started serves no read", last);
  }
}
