package org.rale.pg.cli;

import org.rale.client.syntax.Option;

/** The options that several commands have. */
final class CommonOptions {
  static final Option OUTPUT =
      Option.text("text|json", "The format of the result (text).", "-o", "--output");
  static final Option TO = Option.text("NODE", "The new primary.", "--to");
  static final Option NODE = Option.text("NODE", "The name of the server.", "--node");
  static final Option ALL = Option.flag("All servers of the cluster.", "--all");
  static final Option FORCE =
      Option.flag(
          "Go on despite a failing archive or pooler, an unready target, a lost slot, or servers"
              + " that differ.",
          "--force");
  static final Option YES = Option.flag("Do not ask for confirmation.", "--yes");
  static final Option SWITCHOVER =
      Option.flag(
          "With --all or --restart: switch over instead of restarting the primary.",
          "--switchover");
  static final Option DRY_RUN =
      Option.flag("Show and check what would be done, but change nothing.", "--dry-run");
  static final Option RALED_CONFIG =
      Option.text("FILE", "The configuration of this machine's raled.", "--raled-config");
  static final Option REPOSITORY =
      Option.text(
          "DIRECTORY", "A repository in a directory that all servers share.", "--repository");
  static final Option PGBACKREST_CONFIG =
      Option.text(
          "FILE", "Your own pgbackrest.conf, at this path on every server.", "--pgbackrest-config");
  static final Option STANZA =
      Option.text("NAME", "pgBackRest's stanza (the cluster's name).", "--stanza");
  static final Option CANCEL =
      Option.flag(
          "Return to the former database while it is stopped for the exchange.", "--cancel");
  static final Option FINISH =
      Option.flag("Only finish what an interrupted command has begun.", "--finish");

  static final Option IN_PLACE =
      Option.flag(
          "Overwrite the present data, which needs no room for a second copy.", "--in-place");
  static final Option INTO =
      Option.text(
          "DIRECTORY", "Recover a copy in this empty directory, on this machine.", "--into");
  static final Option BIN_DIRECTORY =
      Option.text("DIR", "With --into: the programs of the backup's version.", "--bin-directory");

  private CommonOptions() {}
}
