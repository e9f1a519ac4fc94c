package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import org.rale.client.connection.AccessClient;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.Request;
import org.rale.request.Response;

final class RotateCommand implements Subcommand {
  private static final Option FORCE =
      Option.flag("Go on although some clients will need new certificates.", "--force");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "ROTATE",
        "replace the certificate authority and the secret",
        List.of("ralectrl [GLOBAL OPTIONS] ROTATE [--force]"),
        List.of(
            "Gives all members of a cluster that INIT has made a new certificate authority and a"
                + " new secret, without downtime. The disks of former members then open neither the"
                + " store nor PostgreSQL. REMOVE and JOIN --replace do this by themselves. All"
                + " members must be running. After an interruption, repeat it."),
        null,
        List.of(FORCE));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    AccessClient.Reply reply =
        rotate(context, context.servers(), context.access(), arguments.has(FORCE));
    context.output().line(context.output().isJson() ? reply.json() : message(reply));
  }

  /** Rotates the keys that a former member knows. The removal stands even if that fails. */
  static void afterRemoval(
      CommandContext context, List<ServerAddress> servers, ConnectionSecurity access)
      throws IOException {
    if (!managesKeys(context, servers, access)) {
      return;
    }
    try {
      AccessClient.Reply reply = rotate(context, servers, access, /* force= */ false);
      if (!context.output().isJson()) {
        context.output().note(message(reply));
      }
    } catch (Failure e) {
      context.output().warning("the removed machine's keys may still be valid: " + e.text());
    }
  }

  /** In a cluster that was configured by hand, the keys are the administrator's business. */
  private static boolean managesKeys(
      CommandContext context, List<ServerAddress> servers, ConnectionSecurity access) {
    try {
      return (servers.getFirst() instanceof ServerAddress.Unix || access.tls() != null)
          && new ClusterClient(servers, access, context.timeout(CommandContext.REQUEST_TIMEOUT))
                  .ask(new Request.Status())
                  .as(Response.StatusReport.class)
                  .text("cluster_keys")
              != null;
    } catch (Failure _) {
      // The leader rotates later if that is due.
      return false;
    }
  }

  private static AccessClient.Reply rotate(
      CommandContext context, List<ServerAddress> servers, ConnectionSecurity access, boolean force)
      throws Failure {
    return new AccessClient(servers, access, context.timeout(CommandContext.LONG_TIMEOUT))
        .ask(new AccessRequest.Rotate(force));
  }

  private static String message(AccessClient.Reply reply) {
    return ((AccessResponse.Done) reply.response()).message();
  }
}
