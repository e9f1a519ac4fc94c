package org.rale.ralectrl.commands;

import java.util.List;
import java.util.Objects;
import org.rale.client.syntax.Picocli;
import org.rale.client.syntax.Syntax;
import picocli.CommandLine.Model.CommandSpec;

/** Writes the help texts. */
public final class Usage {
  /** For users of the C project, whose manual changes settings with ralectrl. */
  public static final String SETTINGS =
      "The settings are in raled.conf: edit that file, and send raled SIGHUP or restart it.";

  private static final String EXIT_CODES =
      """
      Exit codes:
         0  success
         1  the request was refused or failed
         2  usage error
         3  no server reachable, no leader, or timeout
         4  no such key
         5  revision mismatch; WATCH: the revision is too old
         6  outcome unknown: the change may have been made
         7  DB: the file is damaged
         8  DB: the file is unreadable, is not a cluster.db, or has a newer format
         9  TXN: a condition did not hold, and "else" ran
        10  LEADER: another node is the leader
        11  LEADER: there is no leader
      LOCK exits with its command's exit code; "ralectrl HELP LOCK" lists its own codes.
      """;

  private static final String WHERE =
      """
      Global options may appear before or after the command. The server is taken from
      --socket, --server, --host and --port, or --config; then from RALE_SERVER or
      ralectrl.conf. The default is 127.0.0.1:7401 or, if nothing listens there, the node of
      ~/.config/rale/raled.conf or /etc/rale/raled.conf.
      """;

  private Usage() {}

  /** Returns the help of the whole program, without a newline at the end. */
  public static String program() {
    StringBuilder text = new StringBuilder(4096);
    text.append(Picocli.help(GlobalOptions.PROGRAM.global()));
    text.append("\n\n").append(WHERE).append("\nCommands (case-insensitive):\n");
    for (Syntax command : commands()) {
      text.append("  %-12s  %s%n".formatted(command.name(), command.summary()));
    }
    text.append("\n\"ralectrl HELP COMMAND\" shows help for a command.\n\n").append(EXIT_CODES);
    return text.toString().stripTrailing();
  }

  /** Returns picocli's model of the whole command line, for manual pages and completion. */
  public static CommandSpec definition() {
    CommandSpec program = Picocli.definition(GlobalOptions.PROGRAM.global(), commands());
    program
        .usageMessage()
        .header("read and write keys, and manage a RALE cluster")
        .description(WHERE.strip().split("\n"))
        .footer(EXIT_CODES.strip().split("\n"));
    return program;
  }

  /** Returns the help of one command, without a newline at the end. */
  public static String command(Subcommand command) {
    return Picocli.help(command.syntax()) + "\n\nGlobal options: see \"ralectrl HELP\".";
  }

  private static List<Syntax> commands() {
    return Catalog.NAMES.stream()
        .map(name -> Objects.requireNonNull(Catalog.find(name)).syntax())
        .toList();
  }
}
