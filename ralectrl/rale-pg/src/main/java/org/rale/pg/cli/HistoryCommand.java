package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.OUTPUT;

import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.ClusterHistory;
import org.rale.pg.config.LocalZone;

/** Lists promotions and incidents. */
final class HistoryCommand extends ClusterCommand {

  @Override
  public Syntax syntax() {
    return Subcommand.describe(
        "history [--output json]",
        "list the changes of primary",
        "Each has its time, cause and duration.",
        OUTPUT);
  }

  @Override
  int run(CommandContext context, ClusterAdmin admin) throws Failure {
    ClusterHistory recorded = ClusterHistory.read(admin);
    HistoryOutput history = new HistoryOutput(recorded.changes(), recorded.incidents());
    String output =
        context.arguments().json()
            ? history.json(context.settings().cluster())
            : history.text(LocalZone.get());
    context.out().print(output);
    return ExitCode.DONE;
  }
}
