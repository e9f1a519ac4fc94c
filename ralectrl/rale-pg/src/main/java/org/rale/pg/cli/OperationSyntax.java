package org.rale.pg.cli;

import java.util.List;
import java.util.stream.Stream;
import org.rale.ralectrl.syntax.Option;
import org.rale.ralectrl.syntax.Syntax;

/** The entries of the {@link CommandTable} for backup, restore and upgrade. */
final class OperationSyntax {
  static final Option REPOSITORY =
      Option.text(
          "DIRECTORY", "A repository in a directory that all servers share.", "--repository");
  static final Option PGBACKREST_CONFIG =
      Option.text(
          "FILE", "Your own pgbackrest.conf, at this path on every server.", "--pgbackrest-config");
  static final Option STANZA =
      Option.text("NAME", "pgBackRest's stanza (the cluster's name).", "--stanza");
  static final Option AT =
      Option.text(
          "HH:MM|never", "For enable: the time of the daily backup, in UTC (02:00).", "--at");
  static final Option KEEP =
      Option.text(
          "NUMBER",
          "For enable: the full backups to keep (2, or as pgbackrest.conf says).",
          "--keep");
  static final Option FULL =
      Option.flag("For take: copy everything, even if a recent full backup exists.", "--full");
  static final Option TIMELINE =
      Option.text("NUMBER", "The timeline to follow (the one in use at that time).", "--timeline");
  static final Option KEEP_SETTINGS =
      Option.flag(
          "Use this cluster's settings and access rules for another cluster's backup.",
          "--keep-settings");
  static final Option CANCEL =
      Option.flag(
          "Return to the former database while it is stopped for the exchange.", "--cancel");

  private static final String ADMINISTRATOR =
      " It needs an administrator: run it as root on a node.";

  private OperationSyntax() {}

  static Syntax backup() {
    return new Syntax(
        "backup",
        "enable, take, list or prove backups",
        List.of("rale-pg backup ACTION [OPTIONS]"),
        List.of(
            "Manage the backups and the WAL archive with pgBackRest. Once they are enabled, the"
                + " primary's agent takes a backup every day. verify restores one into a scratch"
                + " directory. See BACKUP.md."
                + ADMINISTRATOR),
        new Syntax.Positions("ACTION", "list, enable, take, verify [LABEL], or disable."),
        options(
            REPOSITORY,
            PGBACKREST_CONFIG,
            STANZA,
            AT,
            KEEP,
            FULL,
            Option.text("NODE", "For verify: the server that does the work (a standby).", "--node"),
            Option.flag("For enable: replace another archive_command.", "--force")));
  }

  static Syntax restore() {
    return new Syntax(
        "restore",
        "take the cluster back to a point in time",
        List.of("rale-pg restore --to TIME|latest [OPTIONS]"),
        List.of(
            "Restore the database on all servers. The backup is recovered beside the running"
                + " database, which stops only when the target has been reached. Every server keeps"
                + " its previous data. On new machines, run rale-pg setup first, and name the"
                + " --repository. See BACKUP.md."
                + ADMINISTRATOR),
        null,
        options(
            Option.text(
                "TIME|latest",
                "A time such as '2027-03-01 14:30:00+01', or the end of the archive.",
                "--to"),
            TIMELINE,
            REPOSITORY,
            PGBACKREST_CONFIG,
            STANZA,
            KEEP_SETTINGS,
            CANCEL));
  }

  static Syntax upgrade() {
    return new Syntax(
        "upgrade",
        "move the cluster to a new major version",
        List.of("rale-pg upgrade --to VERSION|DIRECTORY"),
        List.of(
            "Upgrade PostgreSQL with pg_upgrade. Every server is checked, and the upgrade is"
                + " rehearsed, while the database runs. If it fails, the old version returns by"
                + " itself. See UPGRADE.md."
                + ADMINISTRATOR),
        null,
        options(
            Option.text(
                "VERSION|DIRECTORY",
                "The new version, or the directory of its programs on every server.",
                "--to"),
            CANCEL));
  }

  private static List<Option> options(Option... own) {
    return Stream.concat(
            Stream.of(own),
            Stream.of(
                CommandTable.DRY_RUN,
                CommandTable.YES,
                CommandTable.OUTPUT,
                CommandTable.RALED_CONFIG))
        .toList();
  }
}
