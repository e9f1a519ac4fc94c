package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.request.Request;
import org.rale.request.Response;

final class GetCommand implements Subcommand {
  private static final Option KEY = Option.text("KEY", "The same as KEY.", "--key");
  private static final Option LOCAL =
      Option.flag(
          "Read the server's local state, which may be stale; needs no quorum.", "-l", "--local");
  private static final Option REVISION =
      Option.text("REVISION", "Read the value as of this revision.", "--revision");
  private static final Option NO_NEWLINE =
      Option.flag("Do not print a trailing newline.", "-n", "--no-newline");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "GET",
        "print the value of a key",
        List.of("ralectrl [GLOBAL OPTIONS] GET [--local] [--revision REVISION] [--no-newline] KEY"),
        List.of(
            "Prints the value of a key, byte for byte, followed by a newline. The read is"
                + " linearizable unless --local or --revision is given. Nodes keep about the last"
                + " 16 MiB of changes."),
        new Syntax.Positions("KEY", "The key."),
        List.of(KEY, LOCAL, REVISION, NO_NEWLINE));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    String text =
        CommandValues.of("GET", arguments.positions(), new CommandValues.Value(KEY, arguments))
            .getFirst();
    context.show(
        new Request.Get(
            KeyArguments.key(text),
            arguments.has(LOCAL),
            ValueParser.pastRevision(arguments.text(REVISION))),
        Response.Value.class,
        reply -> context.output().value(reply.value(), !arguments.has(NO_NEWLINE)));
  }
}
