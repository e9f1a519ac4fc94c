package org.rale.ralectrl.commands;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.ShutdownAction;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.protocol.JsonLine;
import org.rale.ralectrl.bench.Bench;
import org.rale.ralectrl.bench.BenchOperation;
import org.rale.ralectrl.bench.BenchReport;
import org.rale.ralectrl.bench.BenchSettings;
import org.rale.request.ErrorCode;
import org.rale.request.Limits;

final class BenchCommand implements Subcommand {
  private static final Option VALUE_SIZE =
      Option.text("BYTES", "The size of each value (256).", "--value-size");
  private static final Option KEYS =
      Option.text("NUMBER", "The number of keys (100000).", "--keys");
  private static final Option OUTSTANDING =
      Option.text("NUMBER", "Requests in flight, over all connections (64).", "--outstanding");
  private static final Option CONNECTIONS =
      Option.text("NUMBER", "Connections that share the requests (1).", "--connections");
  private static final Option SECONDS =
      Option.text("SECONDS", "How long to measure (10).", "--seconds");
  private static final Option WARM_UP =
      Option.text(
          "SECONDS", "How long to run before measuring; 0 for no warm-up (3).", "--warm-up");
  private static final Option READS =
      Option.text("PERCENT", "For mix: the percentage of reads (90).", "--reads");
  private static final Option PREFIX =
      Option.text("PREFIX", "The key prefix (bench/).", "--prefix");
  private static final Option SEED =
      Option.text("NUMBER", "The random seed for keys and values (1).", "--seed");
  private static final Option CLEAN = Option.flag("Delete the keys at the end.", "--clean");

  private static final String CLEANING = "clean";
  private static final int MAX_OUTSTANDING = 1_000_000;
  private static final int MAX_CONNECTIONS = 10_000;

  @Override
  public Syntax syntax() {
    return new Syntax(
        "BENCH",
        "measure throughput and latency",
        List.of("ralectrl [GLOBAL OPTIONS] BENCH put|get|local|mix|clean [OPTIONS]"),
        List.of(
            "Measures the throughput and latency of an operation: put, get (linearizable),"
                + " local (GET LOCAL) or mix (get and put). It touches only its own keys, which"
                + " consist of the prefix and nine digits. Before get, local and mix, it writes any"
                + " missing keys. The keys remain until clean deletes them.",
            "Ctrl-C stops the run and prints the results so far. --timeout is how long a"
                + " server may be silent before its connection is considered lost."),
        new Syntax.Positions(
            "OPERATION", "The operation to measure; clean deletes the keys instead."),
        List.of(
            VALUE_SIZE,
            KEYS,
            OUTSTANDING,
            CONNECTIONS,
            SECONDS,
            WARM_UP,
            READS,
            PREFIX,
            SEED,
            CLEAN));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    String word =
        CommandValues.of("BENCH", arguments.positions(), new CommandValues.Value("OPERATION", null))
            .getFirst()
            .toLowerCase(Locale.ROOT);
    BenchSettings settings =
        settings(word, arguments, context.timeout(CommandContext.REQUEST_TIMEOUT));
    Bench bench =
        new Bench(
            settings, context.servers(), context.access(), context.output(), context.terminal());
    if (word.equals(CLEANING)) {
      bench.clean();
      deleted(context, settings);
    } else {
      measure(context, bench, settings, arguments.has(CLEAN));
    }
  }

  private static void measure(
      CommandContext context, Bench bench, BenchSettings settings, boolean clean)
      throws Failure, IOException {
    AtomicInteger exitCode = new AtomicInteger(ExitCode.FAILED);
    CountDownLatch ended = new CountDownLatch(1);
    ShutdownAction interrupted = new ShutdownAction(() -> end(bench, ended, exitCode));
    try {
      context.output().note(workload(settings));
      BenchReport report = report(context, bench, settings, clean);
      if (report == null) {
        context.output().note("interrupted before anything was measured");
      } else if (report.allFailed()) {
        throw Failure.of(
            ExitCode.FAILED, ErrorCode.INTERNAL, "no operation succeeded", List.of(), null);
      } else {
        exitCode.set(ExitCode.DONE);
      }
    } finally {
      ended.countDown();
      interrupted.cancel();
    }
  }

  /**
   * Handles a signal: stops the measurement, waits until the result is printed, and ends the
   * process.
   */
  private static void end(Bench bench, CountDownLatch ended, AtomicInteger exitCode) {
    bench.stop();
    try {
      ended.await();
    } catch (InterruptedException e) {
      throw new IllegalStateException("unexpected interrupt", e);
    }
    Runtime.getRuntime().halt(exitCode.get());
  }

  /** Measures, and prints the result. Returns null if it was interrupted before the measurement. */
  private static @Nullable BenchReport report(
      CommandContext context, Bench bench, BenchSettings settings, boolean clean)
      throws Failure, IOException {
    if (settings.operation() != BenchOperation.PUT) {
      int missing = bench.fill();
      if (missing > 0) {
        context.output().note("wrote " + missing + " missing keys");
      }
    }
    BenchReport report = bench.measure();
    if (report != null) {
      context.output().line(context.output().isJson() ? report.json() : report.text());
    }
    if (clean && !bench.isStopped()) {
      bench.clean();
    } else {
      context
          .output()
          .note(
              "the keys remain; \"ralectrl BENCH clean --keys %d --prefix %s\" deletes them"
                  .formatted(settings.keys(), settings.prefix()));
    }
    return report;
  }

  private static String workload(BenchSettings settings) {
    return "BENCH %s %s, %s to %s, with values of %d bytes"
        .formatted(
            settings.operation().word(),
            settings.operation() == BenchOperation.PUT
                ? "writes %d keys".formatted(settings.keys())
                : settings.operation() == BenchOperation.MIX
                    ? "reads and writes %d keys".formatted(settings.keys())
                    : "reads %d keys, and writes any that are missing".formatted(settings.keys()),
            settings.key(0),
            settings.key(settings.keys() - 1),
            settings.valueBytes());
  }

  private static void deleted(CommandContext context, BenchSettings settings) throws IOException {
    if (context.output().isJson()) {
      JsonLine line = new JsonLine(128).open('{').field("status", "ok");
      line.field("prefix", settings.prefix()).field("keys", settings.keys()).close('}');
      context.output().line(new String(line.toByteArray(), StandardCharsets.UTF_8));
    } else {
      context
          .output()
          .line("%s to %s: deleted".formatted(settings.key(0), settings.key(settings.keys() - 1)));
    }
  }

  private static BenchSettings settings(String word, ParsedArguments arguments, Duration timeout)
      throws Failure {
    BenchOperation operation = operation(word);
    String reads = arguments.text(READS);
    if (reads != null && operation != BenchOperation.MIX) {
      throw CommandValues.usageError("BENCH", "--reads applies only to mix");
    }
    int all = count(OUTSTANDING, arguments, 64, MAX_OUTSTANDING);
    int lanes = count(CONNECTIONS, arguments, 1, MAX_CONNECTIONS);
    if (lanes > all) {
      throw CommandValues.usageError(
          "BENCH", "%d connections need at least as many outstanding requests".formatted(lanes));
    }
    return new BenchSettings(
        operation,
        reads == null ? 90 : (int) ValueParser.number("--reads", reads, 0, 100),
        count(VALUE_SIZE, arguments, 256, Limits.MAX_VALUE_BYTES),
        count(KEYS, arguments, 100_000, BenchSettings.MAX_KEYS),
        all,
        lanes,
        ValueParser.seconds("--seconds", arguments.text(SECONDS, "10")),
        warmUp(arguments.text(WARM_UP, "3")),
        prefix(arguments.text(PREFIX, "bench/")),
        ValueParser.number("--seed", arguments.text(SEED, "1"), 0, Long.MAX_VALUE),
        timeout);
  }

  /** Parses the operation. For "clean" the result has no effect. */
  private static BenchOperation operation(String word) throws Failure {
    return switch (word) {
      case "put", CLEANING -> BenchOperation.PUT;
      case "get" -> BenchOperation.GET;
      case "local" -> BenchOperation.LOCAL;
      case "mix" -> BenchOperation.MIX;
      default ->
          throw CommandValues.usageError(
              "BENCH",
              "unknown operation \"%s\": expected put, get, local, mix or clean".formatted(word));
    };
  }

  private static int count(Option option, ParsedArguments arguments, int defaultValue, int max)
      throws Failure {
    String text = arguments.text(option);
    return text == null ? defaultValue : ValueParser.count(option.name(), text, max);
  }

  private static Duration warmUp(String warmUp) throws Failure {
    return warmUp.equals("0") ? Duration.ZERO : ValueParser.seconds("--warm-up", warmUp);
  }

  /**
   * Checks the prefix. BENCH sends keys in the text protocol, which allows no spaces in them. An
   * empty prefix is refused, because the keys might belong to an application.
   */
  private static String prefix(String text) throws Failure {
    int max = Limits.MAX_KEY_BYTES - BenchSettings.DIGITS;
    boolean blank = text.chars().anyMatch(each -> each == ' ' || isControl(each));
    if (text.isEmpty() || blank || Bytes.utf8(text).length() > max) {
      throw Failure.usage(
          "invalid value for --prefix: \"%s\"".formatted(text),
          "Use 1 to %d bytes without spaces, for example bench/.".formatted(max));
    }
    return text;
  }

  private static boolean isControl(int character) {
    return Character.isISOControl(character) || character == '\u2028' || character == '\u2029';
  }
}
