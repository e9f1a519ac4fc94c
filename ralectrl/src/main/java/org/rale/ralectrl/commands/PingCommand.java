package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.syntax.ParsedArguments;
import org.rale.ralectrl.syntax.Syntax;
import org.rale.request.Request;
import org.rale.request.Response;

final class PingCommand implements Subcommand {
  @Override
  public Syntax syntax() {
    return new Syntax(
        "PING",
        "check whether a server responds",
        List.of("ralectrl [GLOBAL OPTIONS] PING"),
        List.of("Prints PONG if a server responds, whether or not it is in a cluster."),
        null,
        List.of());
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    context.show(new Request.Ping(), Response.Pong.class, reply -> context.output().line("PONG"));
  }
}
