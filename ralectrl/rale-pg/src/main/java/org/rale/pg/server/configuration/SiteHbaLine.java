package org.rale.pg.server.configuration;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.rale.agentkeys.Pairing;
import org.rale.pg.host.Disk;

/**
 * The line of pg_hba.conf that admits the other site. It comes first, and so above the shared
 * rules. An administrator may replace it by narrower rules that name only the same role.
 */
public final class SiteHbaLine {

  private static final String RULE =
      "hostssl replication,postgres " + Pairing.LOGIN + " all scram-sha-256";

  private static final Pattern LINE =
      Pattern.compile("(?dm)^" + RULE.replace(" ", "[ \\t]+") + "[ \\t\\r]*(#.*)?$\\n?");

  /**
   * A server of production that has missed a switch still has its source here, and would stream a
   * drill (P-24). The rule leaves the other site its questions.
   */
  private static final String DRILL =
      "host replication " + Pairing.LOGIN + " all reject  # rale-pg drill\n";

  /** An editor may have changed the blanks or the line's end. */
  private static final Pattern DRILL_LINE =
      Pattern.compile(
          "(?dm)^[ \\t]*" + DRILL.strip().replaceAll(" +", "[ \\\\t]+") + "[ \\t\\r]*$\\n?");

  private SiteHbaLine() {}

  /** Returns a pg_hba.conf with the rule, or without it. */
  public static String in(String file, boolean paired) {
    if (DRILL_LINE.matcher(file).find()) {
      return forRun(in(forRun(file, false), paired), paired);
    } else if (!paired) {
      // The agent would put a shared rule back at once.
      String above = SharedBlock.above(file);
      return LINE.matcher(above).replaceAll("") + file.substring(above.length());
    }
    return AccessRule.in(file).stream().anyMatch(AccessRule::isForOtherSite)
        ? file
        : RULE + "  # rale-pg site\n" + file;
  }

  /** Returns a pg_hba.conf for a run of PostgreSQL that is a drill's, or that is not. */
  static String forRun(String file, boolean drill) {
    return (drill ? DRILL : "") + DRILL_LINE.matcher(file).replaceAll("");
  }

  /** Applies {@link #forRun} to the file of a server that is about to start. */
  public static void prepareStart(ConfigurationKeeper keeper, boolean drill) throws IOException {
    // A file that can't be read is for PostgreSQL to report.
    if (drill || DRILL_LINE.matcher(Disk.read(keeper.rulesFile())).find()) {
      edit(keeper, file -> forRun(file, drill));
    }
  }

  /** Applies {@link #in} to the server's file, and returns whether PostgreSQL must reload it. */
  public static boolean keep(ConfigurationKeeper keeper, boolean paired) throws IOException {
    return edit(keeper, file -> in(file, paired));
  }

  private static boolean edit(ConfigurationKeeper keeper, UnaryOperator<String> change)
      throws IOException {
    synchronized (keeper.editLock) {
      Path file = Disk.real(keeper.rulesFile());
      String present = Files.readString(file, StandardCharsets.ISO_8859_1);
      String wanted = change.apply(present);
      if (!wanted.equals(present)) {
        Disk.replace(file, wanted.getBytes(StandardCharsets.ISO_8859_1));
      }
      return !wanted.equals(present);
    }
  }
}
