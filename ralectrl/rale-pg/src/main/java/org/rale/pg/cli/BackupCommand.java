package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.PGBACKREST_CONFIG;
import static org.rale.pg.cli.CommonOptions.REPOSITORY;
import static org.rale.pg.cli.CommonOptions.STANZA;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ProgramSyntax;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.Turn;
import org.rale.pg.backup.SideCopy;

/** Enables, takes, lists or proves backups. */
final class BackupCommand extends OperationCommand {
  static final Option AT =
      Option.text(
          "HH:MM|never", "For enable: the time of the daily backup, in UTC (02:00).", "--at");
  static final Option KEEP =
      Option.text(
          "NUMBER",
          "For enable: the full backups to keep (2 in a new directory; see the plan).",
          "--keep");
  static final Option READ =
      Option.text(
          "yes|no|auto", "For enable: whether each new full backup is read back (auto).", "--read");
  static final Option FULL =
      Option.flag("For take: copy everything, even if a recent full backup exists.", "--full");

  private static final List<String> ACTIONS =
      List.of("list", "enable", "take", "verify", "expire", "disable");

  /** The options that only some actions have. */
  private static final Map<String, List<String>> RESTRICTED =
      Map.of(
          "--repository",
          List.of("enable", "list", "verify"),
          "--pgbackrest-config",
          List.of("enable", "list", "verify"),
          "--stanza",
          List.of("enable", "list", "verify"),
          "--at",
          List.of("enable"),
          "--keep",
          List.of("enable"),
          "--read",
          List.of("enable"),
          "--force",
          List.of("enable"),
          "--full",
          List.of("take"),
          "--into",
          List.of("verify"),
          "--node",
          List.of("verify"));

  @Override
  public Syntax syntax() {
    return new Syntax(
        "backup",
        "enable, take, list or prove backups",
        List.of("rale-pg backup ACTION [OPTIONS]"),
        List.of(
            "Manage the backups and the WAL archive with pgBackRest. Once they are enabled, the"
                + " primary's agent takes a backup every day. verify restores one into a scratch"
                + " directory. See operate/BACKUP.md."
                + ADMINISTRATOR),
        new Syntax.Positions("ACTION", "list, enable, take, verify [LABEL], expire, or disable."),
        options(
            REPOSITORY,
            PGBACKREST_CONFIG,
            STANZA,
            AT,
            KEEP,
            READ,
            FULL,
            CommonOptions.INTO,
            CommonOptions.BIN_DIRECTORY,
            Option.text("NODE", "For verify: the server that does the work (a standby).", "--node"),
            Option.flag(
                "For enable: replace another archive_command, or take over the stanza of a cluster"
                    + " that is gone.",
                "--force")));
  }

  @Override
  public void check(ParsedCommand arguments) throws Failure {
    CopyDialog.check(arguments);
  }

  @Override
  Turn.Subject subject() {
    return Turn.Subject.BACKUP;
  }

  @Override
  boolean writes(Dialog dialog) throws Failure {
    return !action(dialog).equals("list");
  }

  @Override
  public int execute(ParsedCommand arguments, Terminal terminal)
      throws Failure, InterruptedException {
    return arguments.has(CommonOptions.INTO)
            && action(new Dialog(arguments, terminal)).equals("verify")
        ? CopyDialog.execute(arguments, terminal, SideCopy.Purpose.VERIFY)
        : super.execute(arguments, terminal);
  }

  @Override
  void operate(Dialog dialog, CommandContext context, ClusterAdmin admin)
      throws Failure, InterruptedException {
    new BackupActions(dialog, admin, context.settings(), context).run(action(dialog));
  }

  /** Checks the command line, and returns its action. */
  private static String action(Dialog dialog) throws Failure {
    List<String> words = dialog.arguments.operands();
    String action = words.isEmpty() ? "list" : words.getFirst().toLowerCase(Locale.ROOT);
    if (!ACTIONS.contains(action)) {
      throw Failure.usage(
          "backup has no action \"" + action + "\"", ProgramSyntax.actionHint(action, ACTIONS));
    } else if (words.size() > (action.equals("verify") ? 2 : 1)) {
      throw dialog.usage("backup " + action + " has too many arguments");
    }
    for (String option : dialog.arguments.options().keySet()) {
      if (!RESTRICTED.getOrDefault(option, ACTIONS).contains(action)) {
        throw dialog.usage(option + " is not for backup " + action);
      }
    }
    return action;
  }
}
