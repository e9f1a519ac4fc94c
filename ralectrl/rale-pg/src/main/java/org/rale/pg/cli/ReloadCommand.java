package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.ALL;
import static org.rale.pg.cli.CommonOptions.NODE;

import java.io.IOException;
import java.util.List;
import org.rale.agentkeys.Answer;
import org.rale.agentkeys.ServerRequest;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.server.reload.SignalledReload;

/** Has the agents reload PostgreSQL's settings and their own. */
final class ReloadCommand extends ChangeCommand {

  @Override
  public Syntax syntax() {
    return describe(
        "reload [--node NODE | --all]",
        "reload the settings of PostgreSQL and rale-pg",
        "Fails if either has an error. The local server can be reloaded even while raled is down.",
        NODE,
        ALL);
  }

  @Override
  public void check(ParsedCommand arguments) throws Failure {
    ServerSelection.check(arguments);
  }

  @Override
  void change(Dialog dialog, CommandContext context, ClusterAdmin admin)
      throws Failure, InterruptedException {
    List<String> servers = ServerSelection.of(context, admin);
    boolean local =
        !context.arguments().all() && servers.equals(List.of(context.settings().node()));
    if (!local || !reloadsWithoutStore(dialog, context, admin)) {
      new ServerRequests(admin, dialog::progress).ask(ServerRequest.Verb.RELOAD, servers);
    }
    dialog.json.field("changed", true).strings("servers", servers);
  }

  /**
   * Returns false if raled answers. A reload must work without raled, because the edit may correct
   * raled's address, or exempt this server from a shared value.
   */
  private static boolean reloadsWithoutStore(
      Dialog dialog, CommandContext context, ClusterAdmin admin) throws Failure {
    try {
      var _ = admin.state();
      return false;
    } catch (Failure outage) {
      Answer answer;
      try {
        answer = SignalledReload.ask(context.settings().ofServer()).orElseThrow(() -> outage);
      } catch (IOException e) {
        throw outage.with(List.of("The agent could not be asked directly: " + e.getMessage()));
      }
      dialog.warn(outage.text());
      dialog.progress(context.settings().node() + ": " + answer.message());
      if (answer.outcome() != Answer.Outcome.DONE) {
        throw Failure.failed("the reload failed on " + context.settings().node(), null);
      }
      return true;
    }
  }
}
