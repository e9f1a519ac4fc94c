package org.rale.pg.server.configuration;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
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

  private SiteHbaLine() {}

  /** Returns a pg_hba.conf with the rule, or without it. */
  public static String in(String file, boolean paired) {
    if (!paired) {
      // The agent would put a shared rule back at once.
      String above = SharedBlock.above(file);
      return LINE.matcher(above).replaceAll("") + file.substring(above.length());
    }
    return AccessRule.in(file).stream().anyMatch(AccessRule::isForOtherSite)
        ? file
        : RULE + "  # rale-pg site\n" + file;
  }

  /** Applies {@link #in} to the server's file, and returns whether PostgreSQL must reload it. */
  public static boolean keep(ConfigurationKeeper keeper, boolean paired) throws IOException {
    synchronized (keeper.editLock) {
      Path file = Disk.real(keeper.rulesFile());
      String present = Files.readString(file, StandardCharsets.ISO_8859_1);
      String wanted = in(present, paired);
      if (!wanted.equals(present)) {
        Disk.replace(file, wanted.getBytes(StandardCharsets.ISO_8859_1));
      }
      return !wanted.equals(present);
    }
  }
}
