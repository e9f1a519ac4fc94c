package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.CANCEL;

import java.util.List;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;

/** Moves the database to a new major version. */
final class UpgradeCommand extends OperationCommand {

  @Override
  public Syntax syntax() {
    return new Syntax(
        "upgrade",
        "move the cluster to a new major version",
        List.of("rale-pg upgrade --to VERSION|DIRECTORY"),
        List.of(
            "Upgrade PostgreSQL with pg_upgrade. Every server is checked, and the upgrade is"
                + " rehearsed, while the database runs. If it fails, the old version returns by"
                + " itself. Even with --dry-run, functions of the database's users can run as the"
                + " superuser. See operate/UPGRADE.md."
                + ADMINISTRATOR),
        null,
        options(
            Option.text(
                "VERSION|DIRECTORY",
                "The new version, or the directory of its programs on every server.",
                "--to"),
            Option.flag(
                "Upgrade although the WAL archive is not known to keep the versions apart.",
                "--force"),
            CommonOptions.IN_PLACE,
            CANCEL,
            CommonOptions.FINISH));
  }

  @Override
  public void check(ParsedCommand arguments) throws Failure {
    CutoverDialog.checkOptions(arguments);
  }

  @Override
  void operate(Dialog dialog, CommandContext context, ClusterAdmin admin)
      throws Failure, InterruptedException {
    CutoverDialog cutover = new CutoverDialog(dialog, admin, context.settings().cluster());
    cutover.run(cutover::upgrade);
  }
}
