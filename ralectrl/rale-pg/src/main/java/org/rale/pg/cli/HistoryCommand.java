package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.OUTPUT;

import java.time.ZoneId;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.History;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.syntax.Syntax;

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
    History recorded = History.read(admin);
    HistoryOutput history = new HistoryOutput(recorded.changes(), recorded.incidents());
    String output =
        context.arguments().json()
            ? history.json(context.settings().cluster())
            : history.text(ZoneId.systemDefault());
    context.out().print(output);
    return ExitCode.DONE;
  }
}
