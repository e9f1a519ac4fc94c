package org.rale.ralectrl.commands;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.rale.InstalledFiles;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.KeptConnection;
import org.rale.client.connection.RangePages;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.client.output.Quoted;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.proc.SignalHandlers;
import org.rale.protocol.JsonLine;
import org.rale.ralectrl.keys.AgentKeys;
import org.rale.ralectrl.keys.ExportFile;
import org.rale.ralectrl.keys.Import;
import org.rale.ralectrl.keys.TemporaryFile;
import org.rale.request.ErrorCode;

final class ImportCommand implements Subcommand {
  private static final Option OVERWRITE =
      Option.flag("Replace other values, and take the keys off their leases.", "--overwrite");
  private static final Option FORCE =
      Option.flag(
          "Write the keys of rale-pg too, and those below its clusters' prefixes.", "--force");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "IMPORT",
        "load the keys that KEYS has exported",
        List.of("ralectrl [GLOBAL OPTIONS] IMPORT [--overwrite] [--force] FILE"),
        List.of(
            "Checks the whole output of KEYS --values --output json, and then writes its keys in"
                + " batches. Keys that were on a lease, and those of rale-pg, are skipped.",
            "The exit code is 5 if any other key is left out. Without --overwrite, a key keeps"
                + " another value or a lease. A lock that is held always stays. Without --force,"
                + " nothing is written below the prefix of a cluster that rale-pg has in the"
                + " store.",
            "An interrupted import says what it has written, and can be repeated. --timeout"
                + " limits each request."),
        new Syntax.Positions("FILE", "The exported keys, or - for standard input."),
        List.of(OVERWRITE, FORCE));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    if (arguments.positions().size() != 1) {
      throw CommandValues.usageError(
          "IMPORT", "expected 1 FILE, got " + arguments.positions().size());
    }
    InstalledFiles.pin();
    List<ServerAddress> servers = context.servers();
    Duration timeout = context.timeout(CommandContext.REQUEST_TIMEOUT);
    try (ExportFile file = open(arguments.positions().getFirst(), context);
        RangePages pages = new RangePages(servers, context.access(), timeout);
        KeptConnection kept = new KeptConnection();
        SignalHandlers signals = new SignalHandlers()) {
      ClusterClient client = new ClusterClient(servers, context.access(), timeout, kept);
      Import job = new Import(client, pages, arguments.has(OVERWRITE), arguments.has(FORCE));
      SignalHandlers.ENDING.forEach(
          (name, number) -> signals.on(name, () -> job.interrupt(number)));
      report(job.run(file), pages, context.output());
    }
  }

  private static ExportFile open(String name, CommandContext context) throws Failure {
    Path directory = TemporaryFile.directory(context.environment());
    return name.equals("-")
        ? ExportFile.copyOf("standard input", context.input(), directory)
        : ExportFile.open(ValueParser.path("FILE", name), directory);
  }

  private static void report(Import.Result result, RangePages pages, Output output)
      throws Failure, IOException {
    int kept = result.kept().count() + result.locks().count();
    int forAgents = result.ofAgents().count() + result.intruding().count();
    if (output.isJson()) {
      JsonLine json = JsonLine.object().field("written", result.written());
      json.field("unchanged", result.unchanged()).field("kept", kept);
      json.field("skipped_leased", result.leased()).field("skipped_rale_pg", forAgents);
      output.line(json.end());
    } else {
      output.line(
          "written %d, unchanged %d, kept %d, skipped %d"
              .formatted(result.written(), result.unchanged(), kept, result.leased() + forAgents));
      if (result.leased() > 0) {
        output.note(
            "skipped %s on a lease, which would have become permanent"
                .formatted(keys(result.leased())));
      }
      if (result.ofAgents().count() > 0) {
        output.note(
            "skipped %s of rale-pg, such as %s, which could promote a stale server"
                .formatted(keys(result.ofAgents().count()), Quoted.of(result.ofAgents().first())));
      }
    }
    if (result.truncated()) {
      output.warning("the file has only the first keys of its listing, which had a --limit");
    }
    int all = kept + result.intruding().count();
    boolean inUse =
        result.intruding().count() > 0 && AgentKeys.isInUse(result.intruding().first(), pages);
    requireNone(
        result.intruding(),
        all,
        "left out %s below the prefix of a cluster that rale-pg has in this store",
        "Give the keys other names in the file. "
            + (inUse
                ? "That cluster's agents are still running."
                : "Use --force only if that cluster no longer exists."));
    requireNone(
        result.kept(),
        all,
        "the store has other values or leases for %s, which were kept",
        "Use --overwrite to replace them.");
    requireNone(
        result.locks(),
        all,
        "the store has locks in place of %s, which were kept",
        "Repeat the command when their holders have ended.");
  }

  /**
   * @param all the number of keys that were left out for any reason that is an error
   * @param message has %s in place of the keys
   */
  private static void requireNone(Import.Omitted omitted, int all, String message, String hint)
      throws Failure {
    if (omitted.count() > 0) {
      String others =
          all == omitted.count()
              ? "All other keys were imported."
              : "In all, %s did not arrive.".formatted(keys(all));
      throw Failure.of(
          ExitCode.REVISION_MISMATCH,
          ErrorCode.REVISION_MISMATCH,
          message.replace("%s", keys(omitted.count())),
          List.of("The first is %s. %s".formatted(Quoted.of(omitted.first()), others)),
          hint);
    }
  }

  private static String keys(int count) {
    return count + (count == 1 ? " key" : " keys");
  }
}
