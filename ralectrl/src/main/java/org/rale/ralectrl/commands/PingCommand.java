package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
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
