package org.rale.raled.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import java.io.IOException;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.raled.config.LogConfig;
import org.rale.raled.config.LogDestination;
import org.rale.raled.config.LogLevel;
import org.rale.raled.config.NodeConfig;
import org.slf4j.LoggerFactory;

/**
 * The logs of the daemon. The package of a logger decides which log its lines go to:
 *
 * <ul>
 *   <li>comm: org.rale.raled.peer, org.rale.raled.listen, org.rale.wire, and Netty's messages from
 *       level info
 *   <li>dstore: org.rale.dstore, org.rale.replica, org.rale.clusterdb
 *   <li>raled: all others
 * </ul>
 *
 * <p>Each destination has a thread that writes its lines. If too many lines wait for it, further
 * ones are lost (S-16).
 */
public final class Logs {
  private static final String OWN_CODE = "org.rale";

  private static final Path SYSLOG = Path.of("/dev/log");

  private final LoggerContext context;
  private final Path syslog;
  private final Mode mode;
  private @Nullable List<LogConfig> current;
  private @Nullable Path currentDirectory;
  private @Nullable Destinations destinations;

  /**
   * The logging options from the command line.
   *
   * @param verbose log at level debug, whatever the configuration says
   * @param detached there is no terminal, so logs to standard output or standard error go to their
   *     files instead
   */
  public record Mode(boolean verbose, boolean detached) {}

  Logs(LoggerContext context, Path syslog, Mode mode) {
    this.context = context;
    this.syslog = syslog;
    this.mode = mode;
  }

  /** The logs of this process. Until a configuration is applied, warnings go to standard error. */
  public static Logs ofProcess(Mode mode) {
    return new Logs((LoggerContext) LoggerFactory.getILoggerFactory(), SYSLOG, mode);
  }

  /**
   * Applies a configuration, at the start and at each reload. If a reload changes a destination,
   * lines that are logged at the same time may be lost.
   *
   * @throws IOException if a log can't be opened; the logs are then unchanged
   */
  public synchronized void apply(NodeConfig config) throws IOException {
    List<LogConfig> wanted = config.logging().all().stream().map(this::applyMode).toList();
    Path directory = config.logging().directory();
    if (!sameDestinations(wanted, directory)) {
      for (LogConfig log : wanted) {
        Destinations.probe(log, directory, syslog);
      }
      close();
      LogLine line =
          new LogLine(config.clusterName() + "/" + config.nodeId(), ZoneId.systemDefault());
      destinations = open(new Destinations(context, line, directory, syslog), wanted);
    }
    wanted.forEach(this::setLevel);
    current = wanted;
    currentDirectory = directory;
  }

  /**
   * Opens the log files again by their names, so that a program such as logrotate can rename them.
   * If one can't be opened, its lines still go to the renamed file.
   */
  public synchronized void reopen() {
    if (destinations != null) {
      destinations.reopen().forEach(problem -> context.getLogger(Logs.class).warn("{}", problem));
    }
  }

  /**
   * Whether the log "raled" goes to standard error. Then the operator sees it together with the
   * direct output of the process.
   */
  public synchronized boolean isOnStandardError() {
    return current != null
        && current.stream()
            .anyMatch(
                log -> log.name().equals("raled") && log.destination() == LogDestination.STDERR);
  }

  /**
   * Writes the queued lines, for a limited time, and closes the logs. Lines that are logged later
   * are lost.
   */
  public synchronized void close() {
    if (destinations != null) {
      destinations.close();
      destinations = null;
      current = null;
    }
  }

  private LogConfig applyMode(LogConfig log) {
    boolean toTerminal =
        log.destination() == LogDestination.STDOUT || log.destination() == LogDestination.STDERR;
    return log.with(
        mode.detached() && toTerminal ? LogDestination.FILE : log.destination(),
        mode.verbose() ? LogLevel.DEBUG : log.level());
  }

  private boolean sameDestinations(List<LogConfig> wanted, Path directory) {
    return current != null
        && directory.equals(currentDirectory)
        && withoutLevels(current).equals(withoutLevels(wanted));
  }

  private static List<LogConfig> withoutLevels(List<LogConfig> logs) {
    return logs.stream().map(log -> log.with(log.destination(), LogLevel.INFO)).toList();
  }

  private Destinations open(Destinations opened, List<LogConfig> logs) {
    for (LogConfig log : logs) {
      for (String name : LogName.loggers(log.name())) {
        Logger logger = context.getLogger(name);
        logger.detachAndStopAllAppenders();
        logger.setAdditive(false);
        logger.addAppender(opened.open(log));
      }
    }
    return opened;
  }

  private void setLevel(LogConfig log) {
    Level level = level(log.level());
    // At level debug, libraries log client requests, including passwords and tokens.
    Level libraryLevel = log.level() == LogLevel.DEBUG ? Level.INFO : level;
    for (String name : LogName.loggers(log.name())) {
      context.getLogger(name).setLevel(name.startsWith(OWN_CODE) ? level : libraryLevel);
      if (name.equals(Logger.ROOT_LOGGER_NAME)) {
        context.getLogger(OWN_CODE).setLevel(level);
      }
    }
  }

  private static Level level(LogLevel level) {
    return switch (level) {
      case ERROR -> Level.ERROR;
      case WARNING -> Level.WARN;
      case INFO -> Level.INFO;
      case DEBUG -> Level.DEBUG;
    };
  }
}
