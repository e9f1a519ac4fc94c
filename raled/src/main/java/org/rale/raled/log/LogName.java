package org.rale.raled.log;

import java.util.List;
import java.util.Map;
import org.slf4j.Logger;

/** Maps a logger to one of the three logs, by its package. */
final class LogName {
  /** The log "raled" gets everything that is not listed for one of the others. */
  private static final Map<String, List<String>> LOGGERS =
      Map.of(
          "raled", List.of(Logger.ROOT_LOGGER_NAME),
          "dstore", List.of("org.rale.dstore", "org.rale.replica", "org.rale.clusterdb"),
          "comm",
              List.of("org.rale.raled.peer", "org.rale.raled.listen", "org.rale.wire", "io.netty"));

  private LogName() {}

  /** The names of the top loggers whose lines go to this log. */
  static List<String> loggers(String log) {
    return LOGGERS.getOrDefault(log, List.of());
  }

  static String of(String logger) {
    for (String log : List.of("dstore", "comm")) {
      for (String name : loggers(log)) {
        if (logger.equals(name) || logger.startsWith(name + ".")) {
          return log;
        }
      }
    }
    return "raled";
  }
}
