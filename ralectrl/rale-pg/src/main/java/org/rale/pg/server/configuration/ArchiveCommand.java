package org.rale.pg.server.configuration;

import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.SettingLine;

/**
 * Keeps copies of the database from running {@link BackupPolicy#archiveCommand}. pgBackRest
 * archives only for the directory in {@code --pg1-path}, which has three forms here.
 *
 * <p>The store has the form that works in any directory, because release 0.5 recognizes no other,
 * and an agent may not change it there. Each agent restricts it in postgresql.conf, which is what a
 * backup contains.
 */
public final class ArchiveCommand {
  static final String ANY_DIRECTORY = "--pg1-path=\"$(pwd -P)\"";

  /**
   * Agents of all releases leave their process ID in DATA.lock, which no backup contains. If DATA
   * is a link, postmaster.pid has its name. No path appears, so a clone can use the same text. In a
   * copy, pgBackRest fails, and quotes the last word.
   */
  static final String AGENTS_DIRECTORY =
      "--pg1-path=\"$(grep -qs . \"$(pwd -P).lock\" \"$(sed -n 2p postmaster.pid).lock\""
          + " && pwd -P || echo /a-copy-must-not-archive)\"";

  private static final String ONE_DIRECTORY = "--pg1-path=\"$(cd \"%s\" && pwd -P)\"";

  private static final Pattern OPTION =
      Pattern.compile(
          String.join(
              "|",
              Pattern.quote(ANY_DIRECTORY),
              Pattern.quote(AGENTS_DIRECTORY),
              Pattern.quote(ONE_DIRECTORY).replace("%s", "\\E[^\\n]*?\\Q")));

  private ArchiveCommand() {}

  /** Returns a server's command in the form that the store has. */
  public static String shared(String command) {
    return with(command, ANY_DIRECTORY);
  }

  /** Returns a postgresql.conf with which only an agent's data directory archives. */
  public static String restrictToAgents(String file) {
    return inFile(file, AGENTS_DIRECTORY);
  }

  /** Returns a postgresql.conf, in Latin-1, with which only this directory archives. */
  public static String restrictTo(Path directory, String file) {
    String forShell = directory.toString().replaceAll("[\"$`\\\\]", "\\\\$0");
    String forFile = SettingLine.escape(forShell.replace("%", "%%"));
    return inFile(file, ONE_DIRECTORY.formatted(SharedBlock.latin1(forFile)));
  }

  private static String inFile(String file, String option) {
    return SettingLine.edit(file, "archive_command", line -> with(line, option));
  }

  private static String with(String command, String option) {
    return OPTION.matcher(command).replaceAll(Matcher.quoteReplacement(option));
  }
}
