package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.ALL;
import static org.rale.pg.cli.CommonOptions.NODE;
import static org.rale.pg.cli.CommonOptions.SWITCHOVER;

import org.rale.pg.admin.ClusterAdmin;
import org.rale.postgres.ServerRequest;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.syntax.Syntax;

/** Has the agents restart PostgreSQL. */
final class RestartCommand extends ClusterCommand {

  @Override
  public Syntax syntax() {
    return Subcommand.describe(
        "restart [--node NODE | --all] [--switchover]",
        "restart PostgreSQL",
        "Standbys restart first, and the primary keeps its role unless you add --switchover.",
        NODE,
        ALL,
        SWITCHOVER);
  }

  @Override
  public void check(Arguments arguments) throws Failure {
    ServerSelection.check(arguments);
    if (arguments.has(SWITCHOVER) && !arguments.has(ALL)) {
      throw arguments.usage("--switchover needs --all");
    }
  }

  @Override
  int run(CommandContext context, ClusterAdmin admin) throws Failure, InterruptedException {
    ServerRequests requests = new ServerRequests(admin, context.out()::println);
    if (context.arguments().all()) {
      requests.restartAll(ServerSelection.of(context, admin), context.arguments().has(SWITCHOVER));
    } else {
      requests.ask(ServerRequest.Verb.RESTART, ServerSelection.of(context, admin));
    }
    return ExitCode.DONE;
  }
}
