package org.rale.pg.cli;

import java.util.List;
import java.util.stream.Stream;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.Turn;
import org.rale.pg.config.ClientSettings;

/** A command that gives the agents orders, after a {@link Dialog} with the administrator. */
abstract class OperationCommand extends ChangeCommand {
  static final String ADMINISTRATOR = " It needs an administrator: run it as root on a node.";

  /** Adds the options that every operation has. */
  static List<Option> options(Option... own) {
    return Stream.concat(
            Stream.of(own),
            Stream.of(
                CommonOptions.DRY_RUN,
                CommonOptions.YES,
                CommonOptions.OUTPUT,
                CommonOptions.RALED_CONFIG))
        .toList();
  }

  @Override
  boolean connectsAsAgent() {
    return true;
  }

  @Override
  final void change(Dialog dialog, CommandContext context, ClusterAdmin agents)
      throws Failure, InterruptedException {
    ClientSettings privileged =
        Administrator.settings(context.arguments(), context.settings(), agents, writes(dialog));
    try (ClusterAdmin admin = ClusterAdmin.patient(privileged, context);
        Turn turn = new Turn(admin, subject())) {
      if (writes(dialog)
          && !dialog.arguments.has(CommonOptions.DRY_RUN)
          && !dialog.arguments.has(CommonOptions.CANCEL)) {
        dialog.hold(turn);
      }
      operate(
          dialog, new CommandContext(context.arguments(), context.terminal(), privileged), admin);
    }
  }

  Turn.Subject subject() {
    return Turn.Subject.CUTOVER;
  }

  /** Returns false if the right to read is enough. */
  boolean writes(Dialog dialog) throws Failure {
    return true;
  }

  /** Does the work, with an administrator's settings and connection. */
  abstract void operate(Dialog dialog, CommandContext context, ClusterAdmin admin)
      throws Failure, InterruptedException;
}
