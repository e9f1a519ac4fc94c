package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.ALL;
import static org.rale.pg.cli.CommonOptions.NODE;

import org.rale.pg.admin.ClusterAdmin;
import org.rale.postgres.ServerRequest;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.syntax.Syntax;

/** Has the agents reload PostgreSQL's settings and their own. */
final class ReloadCommand extends ClusterCommand {

  @Override
  public Syntax syntax() {
    return Subcommand.describe(
        "reload [--node NODE | --all]",
        "reload the settings of PostgreSQL and rale-pg",
        "Fails if either has an error.",
        NODE,
        ALL);
  }

  @Override
  public void check(Arguments arguments) throws Failure {
    ServerSelection.check(arguments);
  }

  @Override
  int run(CommandContext context, ClusterAdmin admin) throws Failure, InterruptedException {
    new ServerRequests(admin, context.out()::println)
        .ask(ServerRequest.Verb.RELOAD, ServerSelection.of(context, admin));
    return ExitCode.DONE;
  }
}
