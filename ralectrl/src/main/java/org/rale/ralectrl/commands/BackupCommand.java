package org.rale.ralectrl.commands;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.rale.client.connection.ServerAddress;
import org.rale.client.connection.SingleServerClient;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.protocol.JsonLine;
import org.rale.ralectrl.backup.Destination;
import org.rale.ralectrl.backup.Download;
import org.rale.ralectrl.backup.FileDestination;
import org.rale.ralectrl.backup.SpecialFile;
import org.rale.ralectrl.backup.StreamDestination;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response.BackupBegun;

final class BackupCommand implements Subcommand {
  private static final Option LOCAL =
      Option.flag("Copy the node's local state, which may be stale; needs no quorum.", "--local");
  private static final Option FORCE = Option.flag("Overwrite an existing file.", "--force");

  /** Renaming a finished file to the name of a device would replace the device. */
  private static final Set<String> STANDARD_OUTPUT =
      Set.of("-", "/dev/stdout", "/dev/fd/1", "/proc/self/fd/1");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "BACKUP",
        "write a backup of the store to a file",
        List.of("ralectrl [GLOBAL OPTIONS] BACKUP [--local] [--force] FILE"),
        List.of(
            "Writes a consistent copy of all keys and their revisions to a file, while the"
                + " node keeps running. Any node can serve a backup. The file is named FILE.partial"
                + " until it is complete, verified and synced to disk. A pipe or a character device"
                + " is written to directly, as standard output is.",
            "\"raled --restore FILE\" starts a new cluster from the backup; DB check inspects it."),
        new Syntax.Positions("FILE", "The backup file to write; - for standard output."),
        List.of(LOCAL, FORCE));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    if (arguments.positions().size() != 1) {
      throw CommandValues.usageError(
          "BACKUP", "expected 1 FILE, got " + arguments.positions().size());
    }
    Path file = ValueParser.path("FILE", arguments.positions().getFirst());
    Destination destination = destination(file, arguments.has(FORCE), context.output());
    List<ServerAddress> servers = context.servers();
    Duration each = context.timeout(CommandContext.REQUEST_TIMEOUT);
    for (int index = 0; ; index++) {
      try (SingleServerClient server =
          new SingleServerClient(servers.get(index), context.access(), each)) {
        BackupBegun backup =
            server.ask(new Request.Backup(arguments.has(LOCAL))).as(BackupBegun.class);
        Output output = context.output();
        long size = destination.write(new Download(server, backup, output, context.terminal()));
        report(
            destination.isStandardOutput() ? output.toStandardError() : output, file, backup, size);
        return;
      } catch (Failure e) {
        if (index == servers.size() - 1 || !shouldTryNextServer(e) || !destination.canStartOver()) {
          throw e;
        }
        context.output().warning("%s: %s".formatted(servers.get(index), e.text()));
      }
    }
  }

  private static Destination destination(Path file, boolean replace, Output output) throws Failure {
    if (!STANDARD_OUTPUT.contains(file.toString())) {
      SpecialFile special = SpecialFile.at(file);
      return special != null ? special : new FileDestination(file, replace);
    }
    if (Boolean.getBoolean(CommandContext.TERMINAL_OUTPUT)) {
      throw Failure.usage(
          "a backup is not written to a terminal",
          "Redirect standard output, or specify a file. With ssh or docker exec, omit -t.");
    }
    return new StreamDestination(output);
  }

  private static boolean shouldTryNextServer(Failure e) {
    return e.exitCode() == ExitCode.UNAVAILABLE
        || e.code() == ErrorCode.OVERLOADED
        || e.code() == ErrorCode.NOT_MEMBER;
  }

  private static void report(Output output, Path file, BackupBegun backup, long size)
      throws IOException {
    String cluster = String.format(Locale.ROOT, "%016x", backup.clusterId());
    if (output.isJson()) {
      JsonLine line =
          new JsonLine(256)
              .open('{')
              .field("status", "ok")
              .field("file", file.toString())
              .field("size", size)
              .field("cluster_id", cluster)
              .field("index", backup.index())
              .field("keys", backup.keys());
      output.line(line.end());
    } else {
      output.line(
          "%s: %d keys of cluster %s as of index %d, %d bytes"
              .formatted(file, backup.keys(), cluster, backup.index(), size));
    }
  }
}
