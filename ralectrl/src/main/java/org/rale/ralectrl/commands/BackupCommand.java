package org.rale.ralectrl.commands;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.rale.protocol.JsonLine;
import org.rale.ralectrl.backup.Download;
import org.rale.ralectrl.client.ServerAddress;
import org.rale.ralectrl.client.SingleServerClient;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.syntax.Option;
import org.rale.ralectrl.syntax.ParsedArguments;
import org.rale.ralectrl.syntax.Syntax;
import org.rale.ralectrl.syntax.ValueParser;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response.BackupBegun;

final class BackupCommand implements Subcommand {
  private static final Option LOCAL =
      Option.flag("Copy the node's local state, which may be stale; needs no quorum.", "--local");
  private static final Option FORCE = Option.flag("Overwrite an existing file.", "--force");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "BACKUP",
        "write a backup of the store to a file",
        List.of("ralectrl [GLOBAL OPTIONS] BACKUP [--local] [--force] FILE"),
        List.of(
            "Writes a consistent copy of all keys and their revisions to a file, while the"
                + " node keeps running. Any node can serve a backup. The file is named FILE.partial"
                + " until it is complete, verified and synced to disk.",
            "\"raled --restore FILE\" starts a new cluster from the backup; DB check inspects it."),
        new Syntax.Positions("FILE", "The backup file to write."),
        List.of(LOCAL, FORCE));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    if (arguments.positions().size() != 1) {
      throw CommandValues.usageError(
          "BACKUP", "expected 1 FILE, got " + arguments.positions().size());
    }
    Path file = ValueParser.path("FILE", arguments.positions().get(0));
    Download download =
        new Download(file, arguments.has(FORCE), context.output(), context.terminal());
    download.requireFree();
    List<ServerAddress> servers = context.servers();
    Duration each = context.timeout(CommandContext.REQUEST_TIMEOUT);
    for (int index = 0; ; index++) {
      try (SingleServerClient server =
          new SingleServerClient(servers.get(index), context.access(), each)) {
        BackupBegun backup =
            server.ask(new Request.Backup(arguments.has(LOCAL))).as(BackupBegun.class);
        report(context, file, download.fetch(server, backup));
        return;
      } catch (Failure e) {
        if (index == servers.size() - 1 || !shouldTryNextServer(e)) {
          throw e;
        }
        context.output().warning("%s: %s".formatted(servers.get(index), e.text()));
      }
    }
  }

  private static boolean shouldTryNextServer(Failure e) {
    return e.exitCode() == ExitCode.UNAVAILABLE
        || e.code() == ErrorCode.OVERLOADED
        || e.code() == ErrorCode.NOT_MEMBER;
  }

  private static void report(CommandContext context, Path file, Download.Done done)
      throws IOException {
    BackupBegun backup = done.backup();
    String cluster = String.format(Locale.ROOT, "%016x", backup.clusterId());
    if (context.output().isJson()) {
      JsonLine line =
          new JsonLine(256)
              .open('{')
              .field("status", "ok")
              .field("file", file.toString())
              .field("size", done.fileBytes())
              .field("cluster_id", cluster)
              .field("index", backup.index())
              .field("keys", backup.keys());
      context.output().line(line.end());
    } else {
      context
          .output()
          .line(
              "%s: %d keys of cluster %s as of index %d, %d bytes"
                  .formatted(file, backup.keys(), cluster, backup.index(), done.fileBytes()));
    }
  }
}
