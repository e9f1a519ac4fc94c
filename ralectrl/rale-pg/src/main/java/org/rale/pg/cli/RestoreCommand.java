package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.CANCEL;
import static org.rale.pg.cli.CommonOptions.PGBACKREST_CONFIG;
import static org.rale.pg.cli.CommonOptions.REPOSITORY;
import static org.rale.pg.cli.CommonOptions.STANZA;

import java.util.List;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.backup.SideCopy;

/** Takes the database back to a point in time. */
final class RestoreCommand extends OperationCommand {
  static final Option TIMELINE =
      Option.text("NUMBER", "The timeline to follow (the one in use at that time).", "--timeline");
  static final Option BACKUP =
      Option.text("LABEL", "The backup to begin with (the latest sound one).", "--backup");
  static final Option FORCE =
      Option.flag(
          "Restore even if one of the databases does not open, or the backup before --in-place"
              + " fails.",
          "--force");
  static final Option KEEP_SETTINGS =
      Option.flag(
          "Use this cluster's settings and access rules for another cluster's backup.",
          "--keep-settings");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "restore",
        "take the cluster back to a point in time",
        List.of("rale-pg restore --to TIME|latest [OPTIONS]"),
        List.of(
            "Restore the database on all servers. The backup is recovered beside the running"
                + " database, which stops only when the target has been reached. Every server keeps"
                + " its previous data. On new machines, run rale-pg setup first, and name the"
                + " --repository. With --into, only open a copy, from which you can get a table"
                + " back. See repair/RESTORE.md."
                + ADMINISTRATOR),
        null,
        options(
            Option.text(
                "TIME|latest",
                "A time such as '2027-03-01 14:30:00+01', or the end of the archive.",
                "--to"),
            CommonOptions.INTO,
            CommonOptions.BIN_DIRECTORY,
            CommonOptions.IN_PLACE,
            TIMELINE,
            BACKUP,
            REPOSITORY,
            PGBACKREST_CONFIG,
            STANZA,
            KEEP_SETTINGS,
            FORCE,
            CANCEL,
            CommonOptions.FINISH));
  }

  @Override
  public void check(ParsedCommand arguments) throws Failure {
    CutoverDialog.checkOptions(arguments);
    for (Option other :
        List.of(CommonOptions.IN_PLACE, KEEP_SETTINGS, CANCEL, CommonOptions.FINISH)) {
      if (arguments.has(CommonOptions.INTO) && arguments.has(other)) {
        throw arguments.usage("--into and " + other.name() + " exclude each other");
      }
    }
    CopyDialog.check(arguments);
  }

  @Override
  public int execute(ParsedCommand arguments, Terminal terminal)
      throws Failure, InterruptedException {
    return arguments.has(CommonOptions.INTO)
        ? CopyDialog.execute(arguments, terminal, SideCopy.Purpose.OPEN)
        : super.execute(arguments, terminal);
  }

  @Override
  void operate(Dialog dialog, CommandContext context, ClusterAdmin admin)
      throws Failure, InterruptedException {
    CutoverDialog cutover = new CutoverDialog(dialog, admin, context.settings().cluster());
    cutover.run(state -> cutover.restore(state, context));
  }
}
