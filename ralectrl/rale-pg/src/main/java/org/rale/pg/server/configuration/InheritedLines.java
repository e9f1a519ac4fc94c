package org.rale.pg.server.configuration;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.SharedConfiguration;

/**
 * The lines of postgresql.conf that the other site had shared when this server was first cloned. In
 * a pair that was not united then, they have become the server's own. They still have the agent's
 * spelling, and lie above any block. Texts are in Latin-1.
 */
public final class InheritedLines {
  private static final String DISABLED = "# Before rale-pg config unite: ";
  private static final Pattern LINE = Pattern.compile("(?dm)^([a-z0-9_.]+) = '.*'$");

  private InheritedLines() {}

  /** Returns the lines that look inherited. */
  public static List<String> candidates(String file) {
    return LINE.matcher(SharedBlock.above(file))
        .results()
        .filter(line -> SharedConfiguration.isShareable(line.group(1)))
        .filter(line -> !SharedConfiguration.belongsToSite(line.group(1)))
        .map(MatchResult::group)
        .toList();
  }

  /**
   * Returns the names of the settings that have such a line.
   *
   * @param ofPrimary the {@link #candidates} of the other site's primary, which it has not shared
   */
  public static List<String> names(String file, List<String> ofPrimary) {
    return candidates(file).stream()
        .filter(line -> !ofPrimary.contains(line))
        .map(line -> line.substring(0, line.indexOf(' ')))
        .distinct()
        .toList();
  }

  /** Makes the lines of these settings comments, unless that has been done in this file. */
  static String disable(String file, List<String> names) {
    if (names.isEmpty() || file.contains(DISABLED)) {
      return file;
    }
    String above = SharedBlock.above(file);
    return LINE.matcher(above)
            .replaceAll(line ->
                Matcher.quoteReplacement(
                    (names.contains(line.group(1)) ? DISABLED : "") + line.group()))
        + file.substring(above.length());
  }
}
