package org.rale.pg.cli;

import java.util.stream.Stream;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;

/** A command that changes the cluster, and reports through a {@link Dialog}. */
abstract class ChangeCommand extends ClusterCommand {

  /**
   * Like {@link Subcommand#describe}, and adds --yes and --output. A script need not know which
   * commands ask a question.
   */
  static Syntax describe(String synopsis, String summary, String details, Option... own) {
    return Subcommand.describe(
        synopsis,
        summary,
        details,
        Stream.concat(Stream.of(own), Stream.of(CommonOptions.YES, CommonOptions.OUTPUT))
            .toArray(Option[]::new));
  }

  @Override
  final int run(CommandContext context, ClusterAdmin admin) throws Failure, InterruptedException {
    Dialog dialog = new Dialog(context.arguments(), context.terminal());
    dialog.conduct(context.settings().cluster(), () -> change(dialog, context, admin));
    return ExitCode.DONE;
  }

  /** Does the work. Only the dialog may write to standard output. */
  abstract void change(Dialog dialog, CommandContext context, ClusterAdmin admin)
      throws Failure, InterruptedException;
}
