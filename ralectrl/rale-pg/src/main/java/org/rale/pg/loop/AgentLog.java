package org.rale.pg.loop;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.pg.config.LocalZone;
import org.slf4j.Logger;
import org.slf4j.event.Level;
import org.slf4j.helpers.NOPMDCAdapter;

/**
 * Sets up the agent's logger. No thread waits for the output, which may be a file on a disk that
 * hangs. If too many lines are pending, those below WARNING are dropped first, and then all.
 *
 * <p>The logger is passed to its users, so that the commands never spend time loading Logback.
 */
final class AgentLog implements AutoCloseable {
  private static final int MAX_PENDING = 4096;
  private static final int CLOSE_MS = 2000;
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.SSS zzz", Locale.ROOT)
          .withZone(LocalZone.get());

  enum Destination {
    PLAIN,
    /** systemd's journal, which adds the time and the host itself. */
    JOURNAL;

    static Destination ofDescriptor(int descriptor) {
      return of(Path.of("/proc/self/fd/" + descriptor), System.getenv("JOURNAL_STREAM"));
    }

    /**
     * The variable is inherited even if the output is redirected, so it has a device and an inode.
     */
    static Destination of(Path output, @Nullable String journalStream) {
      try {
        Map<String, Object> file = Files.readAttributes(output, "unix:dev,ino");
        return (file.get("dev") + ":" + file.get("ino")).equals(journalStream) ? JOURNAL : PLAIN;
      } catch (IOException e) {
        return PLAIN;
      }
    }
  }

  private final AsyncAppender queue = new AsyncAppender();
  private final ch.qos.logback.classic.Logger logger;

  AgentLog(PrintStream out, Destination destination, String node, Level level) {
    LoggerContext context = new LoggerContext();
    context.setMDCAdapter(new NOPMDCAdapter());
    Appender<ILoggingEvent> output =
        new UnsynchronizedAppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            // A single write, because hooks and jobs share the stream.
            out.writeBytes(line(destination, node, event).getBytes(StandardCharsets.UTF_8));
          }
        };
    output.setContext(context);
    output.start();
    queue.setContext(context);
    queue.setName("log");
    queue.setQueueSize(MAX_PENDING);
    queue.setNeverBlock(true);
    queue.setMaxFlushTime(CLOSE_MS);
    queue.addAppender(output);
    queue.start();
    logger = context.getLogger(Logger.ROOT_LOGGER_NAME);
    logger.addAppender(queue);
    setLevel(level);
  }

  Logger logger() {
    return logger;
  }

  void setLevel(Level level) {
    logger.setLevel(ch.qos.logback.classic.Level.convertAnSLF4JLevel(level));
  }

  private static String line(Destination destination, String node, ILoggingEvent event) {
    StringBuilder line = new StringBuilder();
    if (destination == Destination.PLAIN) {
      line.append(TIME.format(event.getInstant())).append(' ').append(node).append(' ');
    }
    String level = event.getLevel().toString().replace("WARN", "WARNING");
    line.append(level).append(": ");
    for (char each : event.getFormattedMessage().strip().toCharArray()) {
      line.append(Character.isISOControl(each) ? ' ' : each);
    }
    return line.append('\n').toString();
  }

  /** Waits briefly until the pending lines are written. */
  @Override
  public void close() {
    queue.stop();
  }
}
