package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.ALL;
import static org.rale.pg.cli.CommonOptions.NODE;

import java.util.List;
import org.rale.agentkeys.ServerRequest;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;

/** Has the agents reload PostgreSQL's settings and their own. */
final class ReloadCommand extends ChangeCommand {

  @Override
  public Syntax syntax() {
    return describe(
        "reload [--node NODE | --all]",
        "reload the settings of PostgreSQL and rale-pg",
        "Fails if either has an error.",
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
    new ServerRequests(admin, dialog::progress).ask(ServerRequest.Verb.RELOAD, servers);
    dialog.json.field("changed", true).strings("servers", servers);
  }
}
