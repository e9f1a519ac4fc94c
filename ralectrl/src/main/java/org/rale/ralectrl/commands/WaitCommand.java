package org.rale.ralectrl.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.rale.InstalledFiles;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.Deadline;
import org.rale.client.connection.ServerReply;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.request.Request;
import org.rale.request.Response;

final class WaitCommand implements Subcommand {
  private static final Option NO_NEWLINE =
      Option.flag("Do not print a trailing newline.", "-n", "--no-newline");

  /**
   * How long one request waits. Servers wait for up to a minute; a shorter time makes the client
   * move on sooner from a partitioned server.
   */
  private static final long REQUEST_MS = 20_000;

  private static final long PAUSE_MS = 100;

  @Override
  public Syntax syntax() {
    return new Syntax(
        "WAIT",
        "wait until a key exists or changes",
        List.of("ralectrl [GLOBAL OPTIONS] WAIT [--no-newline] KEY [REVISION]"),
        List.of(
            "Waits until the key exists or, if a revision is given, until the key has a"
                + " higher one. Then prints its value, as GET does. --timeout is how long to wait"
                + " (60).",
            "Exits with 4 if a revision was given and the key no longer exists, and with 3 on"
                + " timeout."),
        new Syntax.Positions("KEY [REVISION]", "The key, and its last known revision."),
        List.of(NO_NEWLINE));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    InstalledFiles.pin();
    if (arguments.positions().isEmpty() || arguments.positions().size() > 2) {
      throw CommandValues.usageError(
          "WAIT", "expected KEY [REVISION], got %d values".formatted(arguments.positions().size()));
    }
    long revision =
        arguments.positions().size() == 1
            ? 0
            : ValueParser.revision("REVISION", arguments.positions().get(1));
    Request.Wait request =
        new Request.Wait(KeyArguments.key(arguments.positions().get(0)), revision);
    ServerReply reply = await(request, context);
    Response.Value value = reply.as(Response.Value.class);
    if (context.output().isJson()) {
      context.output().line(reply.json());
    } else {
      context.output().value(value.value(), !arguments.has(NO_NEWLINE));
    }
  }

  private static ServerReply await(Request.Wait request, CommandContext context) throws Failure {
    Duration timeout = context.timeout(CommandContext.LONG_TIMEOUT);
    Deadline end = Deadline.in(timeout);
    ClusterClient client = new ClusterClient(context.servers(), context.access(), timeout);
    while (true) {
      try {
        long requestMs = Math.clamp(end.leftMs(), 1, REQUEST_MS);
        return client.ask(request, Duration.ofMillis(requestMs));
      } catch (Failure e) {
        if (!isTemporary(e) || end.leftMs() <= PAUSE_MS) {
          throw e;
        }
        pause();
      }
    }
  }

  private static boolean isTemporary(Failure e) {
    return switch (e.code()) {
      case TIMEOUT, NO_LEADER, NODE_UNREACHABLE, OVERLOADED, SHUTTING_DOWN -> true;
      default -> false;
    };
  }

  /** Prevents a busy loop when servers reply with an error at once. */
  private static void pause() {
    try {
      Thread.sleep(PAUSE_MS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
