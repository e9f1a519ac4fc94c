package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import org.rale.InstalledFiles;
import org.rale.client.connection.LeaderWatcher;
import org.rale.client.connection.ServerReply;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.ShutdownAction;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.request.Response;

final class WatchLeaderCommand implements Subcommand {
  private static final Option COUNT =
      Option.text("NUMBER", "Exit after this many lines; 1 prints the current leader.", "--count");

  private static final String BROKEN_PIPE = "Broken pipe";

  @Override
  public Syntax syntax() {
    return new Syntax(
        "WATCH-LEADER",
        "print each change of leader",
        List.of("ralectrl [GLOBAL OPTIONS] WATCH-LEADER [--count NUMBER]"),
        List.of(
            "Prints the current leader, then a line for each change: \"leader ID NAME IP"
                + " DSTORE_PORT term TERM\" or \"no leader term TERM\". Runs until it is"
                + " interrupted or its output is closed. The lines show the view of one server, or"
                + " of another member if that one fails or is cut off.",
            "--timeout is how long to keep trying while no server answers, or while each has been"
                + " without a leader for longer than an election takes."),
        null,
        List.of(COUNT));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    InstalledFiles.pin();
    String count = arguments.text(COUNT);
    int lines = count == null ? 0 : ValueParser.count("--count", count, Integer.MAX_VALUE);
    ShutdownAction interrupted = new ShutdownAction(() -> Runtime.getRuntime().halt(ExitCode.DONE));
    try (LeaderWatcher watch =
        new LeaderWatcher(
            context.servers(), context.access(), context.timeout(CommandContext.REQUEST_TIMEOUT))) {
      for (int printed = 0; lines == 0 || printed < lines; printed++) {
        ServerReply reply = watch.next();
        if (!print(context, reply)) {
          return;
        }
      }
    } finally {
      interrupted.cancel();
    }
  }

  /** Returns false if the reader has closed the output. */
  private static boolean print(CommandContext context, ServerReply reply) throws IOException {
    String text =
        context.output().isJson()
            ? reply.json()
            : LeaderLine.of((Response.Leader) reply.response());
    try {
      context.output().line(text);
      return true;
    } catch (IOException e) {
      if (BROKEN_PIPE.equals(e.getMessage())) {
        return false;
      }
      throw e;
    }
  }
}
