package org.rale.raled.log;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.rolling.SizeAndTimeBasedRollingPolicy;
import ch.qos.logback.core.util.FileSize;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.rale.raled.config.LogConfig;
import org.rale.raled.config.LogDestination;

/**
 * Opens the destinations of log lines. Logs with the same destination share it, and also the thread
 * that writes to it.
 */
final class Destinations {
  /** How many lines may wait to be written to one destination. */
  private static final int QUEUE_LINES = 4096;

  /** How long closing a destination may wait for its remaining lines, in milliseconds. */
  private static final int FLUSH_MS = 2000;

  private final LoggerContext context;
  private final LogLine line;
  private final Path directory;
  private final Path syslog;
  private final Map<String, AsyncAppender> opened = new HashMap<>();
  private final List<LogFile> files = new ArrayList<>();

  /**
   * @param directory for log files with a relative name
   * @param syslog the socket of the system log
   */
  Destinations(LoggerContext context, LogLine line, Path directory, Path syslog) {
    this.context = context;
    this.line = line;
    this.directory = directory;
    this.syslog = syslog;
  }

  /** Checks, as far as possible, whether {@link #open} will succeed. */
  static void probe(LogConfig log, Path directory, Path syslog) throws IOException {
    switch (log.destination()) {
      case FILE -> {
        Path file = directory.resolve(log.file());
        try {
          Path parent = file.toAbsolutePath().getParent();
          if (parent != null) {
            Files.createDirectories(parent);
          }
          Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND).close();
        } catch (IOException e) {
          throw new IOException("could not open log file " + file + ": " + e, e);
        }
      }
      case SYSLOG -> SyslogAppender.probe(syslog);
      case STDOUT, STDERR -> {}
    }
  }

  AsyncAppender open(LogConfig log) {
    Path file = directory.resolve(log.file()).toAbsolutePath().normalize();
    String name =
        log.destination() == LogDestination.FILE
            ? file.toString()
            : log.destination().name().toLowerCase(Locale.ROOT);
    return opened.computeIfAbsent(name, _ -> async(name, target(log, file)));
  }

  private Appender<ILoggingEvent> target(LogConfig log, Path file) {
    return switch (log.destination()) {
      case STDOUT -> console("System.out", line, context);
      case STDERR -> console("System.err", line, context);
      case SYSLOG -> syslog();
      case FILE -> file(log, file);
    };
  }

  /** Opens all log files again by their names. Returns a sentence for each that failed. */
  List<String> reopen() {
    List<String> problems = new ArrayList<>();
    for (LogFile file : files) {
      try {
        file.openFile(file.getFile());
      } catch (IOException e) {
        problems.add("could not reopen log file " + file.getFile() + ": " + e);
      }
    }
    return problems;
  }

  /**
   * Writes the queued lines and closes all destinations. Waits at most {@link #FLUSH_MS} for each.
   */
  void close() {
    opened.values().forEach(AsyncAppender::stop);
    opened.clear();
    files.clear();
  }

  /**
   * Wraps the target so that writing never blocks. A full disk or a stopped terminal must not delay
   * elections, so lines are lost when the queue is full.
   */
  private AsyncAppender async(String name, Appender<ILoggingEvent> target) {
    AsyncAppender async = new AsyncAppender();
    async.setContext(context);
    async.setName(name);
    async.setQueueSize(QUEUE_LINES);
    async.setDiscardingThreshold(0);
    async.setNeverBlock(true);
    async.setMaxFlushTime(FLUSH_MS);
    async.addAppender(target);
    async.start();
    return async;
  }

  private Appender<ILoggingEvent> syslog() {
    String tag = "raled[" + ProcessHandle.current().pid() + "]";
    SyslogAppender appender = new SyslogAppender(syslog, tag, line);
    appender.setContext(context);
    appender.start();
    return appender;
  }

  private Appender<ILoggingEvent> file(LogConfig log, Path file) {
    LogFile appender = new LogFile();
    appender.setContext(context);
    appender.setName(file.toString());
    appender.setFile(file.toString());
    appender.setEncoder(encoder(line, context));
    SizeAndTimeBasedRollingPolicy<ILoggingEvent> policy = new SizeAndTimeBasedRollingPolicy<>();
    policy.setContext(context);
    policy.setParent(appender);
    policy.setFileNamePattern(file + ".%d{yyyy-MM-dd}.%i");
    policy.setMaxFileSize(new FileSize(log.rotationSizeMb() * FileSize.MB_COEFFICIENT));
    policy.setMaxHistory(log.rotationAgeDays());
    policy.setCleanHistoryOnStart(true);
    policy.start();
    appender.setRollingPolicy(policy);
    appender.start();
    files.add(appender);
    return appender;
  }

  static Appender<ILoggingEvent> console(String target, LogLine line, LoggerContext context) {
    ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
    appender.setContext(context);
    appender.setTarget(target);
    appender.setEncoder(encoder(line, context));
    appender.start();
    return appender;
  }

  private static LayoutWrappingEncoder<ILoggingEvent> encoder(LogLine line, LoggerContext context) {
    LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
    encoder.setContext(context);
    encoder.setCharset(StandardCharsets.UTF_8);
    encoder.setLayout(line);
    encoder.start();
    return encoder;
  }
}
