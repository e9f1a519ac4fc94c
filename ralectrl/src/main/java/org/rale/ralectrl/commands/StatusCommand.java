package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import org.rale.client.connection.ServerReply;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.request.Response;

final class StatusCommand implements Subcommand {
  private static final Option CHECK = Option.flag("Fail unless the cluster works.", "--check");
  private static final Option WAIT =
      Option.flag("Wait until the cluster works, for up to --timeout seconds (60).", "--wait");
  private static final Option PRETTY = Option.flag("Print one field per line.", "--pretty");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "STATUS",
        "print the state of a node",
        List.of("ralectrl [GLOBAL OPTIONS] STATUS [--check | --wait] [--pretty]"),
        List.of(
            "Prints the server's own view of its state. With --config FILE, the server is the node"
                + " with that configuration. It exits with 0 whenever the server answers, even"
                + " without a quorum.",
            "To test for a working cluster, use \"ralectrl STATUS --check\"; to wait for one,"
                + " \"ralectrl STATUS --wait\". Both exit with 0 if a server is healthy and can"
                + " read through a majority, and otherwise with 3. --check also fails if the store"
                + " is full."),
        null,
        List.of(CHECK, WAIT, PRETTY));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    boolean pretty = arguments.has(PRETTY);
    boolean terminal = context.terminal() && Boolean.getBoolean(CommandContext.TERMINAL_OUTPUT);
    CommandContext.Text<Response.StatusReport> text =
        reply -> {
          // Scripts have a terminal too, under ssh -t or docker exec -t.
          if (!pretty) {
            context.output().line(line(reply));
          }
          if (pretty || terminal) {
            context.output().line(lines(reply));
          }
        };
    if (!arguments.has(CHECK) && !arguments.has(WAIT)) {
      context.showView((status, _) -> context.show(status, Response.StatusReport.class, text));
      return;
    }
    ServerReply reply =
        arguments.has(WAIT) ? ClusterCheck.await(context) : ClusterCheck.once(context);
    if (context.output().isJson()) {
      context.output().line(reply.json());
    } else {
      text.print(reply.as(Response.StatusReport.class));
    }
  }

  /**
   * Formats the reply as in the text protocol. Uses a loop because loading the stream classes takes
   * milliseconds.
   */
  private static String line(Response.StatusReport reply) {
    StringBuilder line = new StringBuilder("STATUS: ");
    String separator = "";
    for (Response.Field field : reply.fields()) {
      line.append(separator).append(field.name()).append('=').append(field.value());
      separator = ", ";
    }
    return line.toString();
  }

  private static String lines(Response.StatusReport reply) {
    return reply.fields().stream()
        .map(field -> "%-24s %s".formatted(field.name(), field.value()))
        .collect(Collectors.joining("\n"));
  }
}
