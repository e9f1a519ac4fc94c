package org.rale.ralectrl.commands;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.rale.InstalledFiles;
import org.rale.bytes.Bytes;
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
import org.rale.ralectrl.keys.ExportFile;
import org.rale.ralectrl.keys.Import;
import org.rale.ralectrl.keys.TemporaryFile;
import org.rale.request.ErrorCode;

final class ImportCommand implements Subcommand {
  private static final Option OVERWRITE =
      Option.flag("Replace the values of keys that have others.", "--overwrite");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "IMPORT",
        "load the keys that KEYS has exported",
        List.of("ralectrl [GLOBAL OPTIONS] IMPORT [--overwrite] FILE"),
        List.of(
            "Checks the whole output of KEYS --values --output json, and then writes its keys in"
                + " batches. Keys that were on a lease, and those of rale-pg, are skipped. Without"
                + " --overwrite, keys that have other values keep them, and the exit code is 5.",
            "An interrupted import says what it has written, and can be repeated. --timeout"
                + " limits each request."),
        new Syntax.Positions("FILE", "The exported keys, or - for standard input."),
        List.of(OVERWRITE));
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
    try (ExportFile file = open(arguments.positions().get(0), context);
        RangePages pages = new RangePages(servers, context.access(), timeout);
        KeptConnection kept = new KeptConnection();
        SignalHandlers signals = new SignalHandlers()) {
      ClusterClient client = new ClusterClient(servers, context.access(), timeout, kept);
      Import job = new Import(client, pages, arguments.has(OVERWRITE));
      SignalHandlers.ENDING.forEach(
          (name, number) -> signals.on(name, () -> job.interrupt(number)));
      report(job.run(file), context.output());
    }
  }

  private static ExportFile open(String name, CommandContext context) throws Failure {
    Path directory = TemporaryFile.directory(context.environment());
    return name.equals("-")
        ? ExportFile.copyOf("standard input", context.input(), directory)
        : ExportFile.open(ValueParser.path("FILE", name), directory);
  }

  private static void report(Import.Result result, Output output) throws Failure, IOException {
    if (output.isJson()) {
      JsonLine json = JsonLine.object().field("written", result.written());
      json.field("unchanged", result.unchanged()).field("kept", result.kept());
      json.field("skipped_leased", result.leased()).field("skipped_rale_pg", result.ofAgents());
      output.line(json.end());
    } else {
      output.line(
          "written %d, unchanged %d, kept %d, skipped %d"
              .formatted(
                  result.written(),
                  result.unchanged(),
                  result.kept(),
                  result.leased() + result.ofAgents()));
      if (result.leased() > 0) {
        output.note(
            "skipped %s on a lease, which would have become permanent"
                .formatted(keys(result.leased())));
      }
      if (result.ofAgents() > 0) {
        output.note(
            "skipped %s of rale-pg, which could promote a stale server"
                .formatted(keys(result.ofAgents())));
      }
    }
    if (result.truncated()) {
      output.warning("the file has only the first keys of its listing, which had a --limit");
    }
    Bytes kept = result.firstKept();
    if (kept != null) {
      throw Failure.of(
          ExitCode.REVISION_MISMATCH,
          ErrorCode.REVISION_MISMATCH,
          "the store has other values for %s, which were kept".formatted(keys(result.kept())),
          List.of("The first is %s. All other keys were imported.".formatted(Quoted.of(kept))),
          "Use --overwrite to replace them.");
    }
  }

  private static String keys(int count) {
    return count + (count == 1 ? " key" : " keys");
  }
}
