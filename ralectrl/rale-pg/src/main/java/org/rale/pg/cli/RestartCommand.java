package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.ALL;
import static org.rale.pg.cli.CommonOptions.FORCE;
import static org.rale.pg.cli.CommonOptions.NODE;
import static org.rale.pg.cli.CommonOptions.SWITCHOVER;

import java.util.List;
import org.rale.agentkeys.ServerRequest;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;

/** Has the agents restart PostgreSQL. */
final class RestartCommand extends ChangeCommand {

  @Override
  public Syntax syntax() {
    return describe(
        "restart [--node NODE | --all] [--switchover [--force]]",
        "restart PostgreSQL",
        "Standbys restart first, and the primary keeps its role unless you add --switchover.",
        NODE,
        ALL,
        SWITCHOVER,
        FORCE);
  }

  @Override
  public void check(ParsedCommand arguments) throws Failure {
    ServerSelection.check(arguments);
    if (arguments.has(SWITCHOVER) && !arguments.has(ALL)) {
      throw arguments.usage("--switchover needs --all");
    }
    if (arguments.has(FORCE) && !arguments.has(SWITCHOVER)) {
      throw arguments.usage("--force needs --switchover");
    }
  }

  @Override
  void change(Dialog dialog, CommandContext context, ClusterAdmin admin)
      throws Failure, InterruptedException {
    ServerRequests requests = new ServerRequests(admin, dialog::progress);
    List<String> servers = ServerSelection.of(context, admin);
    if (context.arguments().has(SWITCHOVER)) {
      SwitchoverReview.of(dialog, admin).beforeRestarts();
    }
    if (context.arguments().all()) {
      servers =
          requests.restartAll(
              servers, context.arguments().has(SWITCHOVER), context.arguments().force());
    } else {
      requests.ask(ServerRequest.Verb.RESTART, servers);
    }
    dialog.json.field("changed", true).strings("servers", servers);
  }
}
