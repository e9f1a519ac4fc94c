package org.rale.ralectrl.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.rale.agentkeys.StoreNodes;
import org.rale.client.connection.AccessClient;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.protocol.JsonLine;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;

final class TokenCommand implements Subcommand {
  static final Option TTL =
      Option.text("SECONDS", "How long a token is valid, at most a day (3600).", "--ttl");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "TOKEN",
        "create a token with which one machine can JOIN",
        List.of("ralectrl [GLOBAL OPTIONS] TOKEN [--ttl SECONDS]"),
        List.of(
            "Prints a token that works once. Its holder gets the keys of the cluster, so treat it"
                + " like a password. Only administrators may create one, on a node that has the"
                + " authority's key."),
        null,
        List.of(TTL));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    AccessResponse.Token token =
        create(
            context.servers(),
            context.access(),
            context.timeout(CommandContext.LONG_TIMEOUT),
            ttlMs(arguments));
    Output output = context.output();
    if (output.isJson()) {
      output.line(
          JsonLine.object()
              .field("status", "ok")
              .field("changed", true)
              .field("token", token.token().text())
              .field("expires", token.expires())
              .end());
    } else {
      output.line(token.token().text());
      output.note(
          "this token works once, until %s. On the new machine, run: %s"
              .formatted(token.expires(), StoreNodes.joinCommand("TOKEN", "")));
    }
  }

  static long ttlMs(ParsedArguments arguments) throws Failure {
    String text = arguments.text(TTL);
    return text == null
        ? AccessRequest.CreateToken.DEFAULT_TTL_MS
        : ValueParser.ttlMs(TTL.name(), text);
  }

  static AccessResponse.Token create(
      List<ServerAddress> servers, ConnectionSecurity access, Duration timeout, long ttlMs)
      throws Failure {
    return (AccessResponse.Token)
        new AccessClient(servers, access, timeout)
            .ask(new AccessRequest.CreateToken(ttlMs))
            .response();
  }
}
