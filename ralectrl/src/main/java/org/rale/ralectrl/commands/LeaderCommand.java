package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.ServerReply;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.request.Request;
import org.rale.request.Response;

final class LeaderCommand implements Subcommand {
  private int exitCode;

  @Override
  public Syntax syntax() {
    return new Syntax(
        "LEADER",
        "print the current leader",
        List.of("ralectrl [GLOBAL OPTIONS] LEADER"),
        List.of(
            "Prints the current leader: \"leader ID NAME IP DSTORE_PORT term TERM\" or \"no"
                + " leader term TERM\".",
            "Exits with 0 if the server is the leader, 10 if another node is, and 11 if the"
                + " server knows of no leader. The answer is the server's local view and may be"
                + " stale; use LOCK for mutual exclusion."),
        null,
        List.of());
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    context.showView((status, node) -> show(status.as(Response.StatusReport.class), node, context));
  }

  @Override
  public int exitCode() {
    return exitCode;
  }

  /** Asks one node for the leader, and compares that with its own id. */
  private void show(Response.StatusReport status, ClusterClient node, CommandContext context)
      throws Failure, IOException {
    ServerReply reply = node.ask(new Request.WatchLeader());
    Response.Leader leader = reply.as(Response.Leader.class);
    boolean itself = Integer.toString(leader.leaderId()).equals(status.text("node_id"));
    if (leader.leaderId() < 0) {
      exitCode = ExitCode.NO_LEADER_KNOWN;
    } else {
      exitCode = itself ? ExitCode.DONE : ExitCode.ANOTHER_LEADS;
    }
    context.output().line(context.output().isJson() ? reply.json() : LeaderLine.of(leader));
  }
}
