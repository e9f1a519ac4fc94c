package org.rale.raled.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.rale.raled.io.NativeCode;

/**
 * Writes to the system log of the host as syslog(3) does, by datagrams to the Unix socket {@code
 * /dev/log}.
 *
 * <p>The JDK does not support Unix datagrams, but Netty's native transport does, and the daemon
 * includes it anyway. Logback's own appender sends UDP to port 514, where by default no syslog
 * daemon listens.
 *
 * <p>If the syslog daemon can't accept a line at once, the line is dropped, since logging must not
 * delay the node. After a restart of the syslog daemon, the next line connects again.
 */
final class SyslogAppender extends AppenderBase<ILoggingEvent> {
  /** The longest message that rsyslog accepts by default. The rest is cut off. */
  private static final int MAX_BYTES = 8 << 10;

  /** LOG_DAEMON of syslog(3). */
  private static final int FACILITY = 3 << 3;

  private final Path path;
  private final String tag;
  private final LogLine text;
  private final ByteBuffer datagram = ByteBuffer.allocateDirect(MAX_BYTES);
  private @Nullable Socket socket;

  /**
   * @param tag the beginning of each line: the program and its process id
   */
  SyslogAppender(Path path, String tag, LogLine text) {
    this.path = path;
    this.tag = tag;
    this.text = text;
  }

  /** Checks that syslog can be reached. The exception says why not. */
  static void probe(Path path) throws IOException {
    if (!Epoll.isAvailable()) {
      throw new IOException(
          "cannot use syslog: "
              + NativeCode.problem()
                  .map(Throwable::getMessage)
                  .orElse("Netty has no native library for this system"),
          Epoll.unavailabilityCause());
    }
    connect(path).close();
  }

  @Override
  protected void append(ILoggingEvent event) {
    StringBuilder line = new StringBuilder();
    line.append('<').append(FACILITY | severity(event.getLevel())).append('>');
    line.append(tag).append(": ");
    text.appendMessage(line, event);
    byte[] bytes = line.toString().getBytes(StandardCharsets.UTF_8);
    datagram.clear().put(bytes, 0, Math.min(bytes.length, MAX_BYTES));
    try {
      send();
    } catch (IOException _) {
      sendAgain();
    }
  }

  private void send() throws IOException {
    if (socket == null) {
      socket = connect(path);
    }
    socket.write(datagram, 0, datagram.position());
  }

  private void sendAgain() {
    try {
      close();
      send();
    } catch (IOException e) {
      addWarn("could not write to syslog at " + path, e);
    }
  }

  private static Socket connect(Path path) throws IOException {
    Socket created = Socket.newSocketDomainDgram();
    try {
      created.connect(new DomainSocketAddress(path.toString()));
      return created;
    } catch (IOException e) {
      created.close();
      throw new IOException("could not connect to syslog at " + path + ": " + e.getMessage(), e);
    }
  }

  private void close() throws IOException {
    Socket old = socket;
    socket = null;
    if (old != null) {
      old.close();
    }
  }

  @Override
  public void stop() {
    super.stop();
    try {
      close();
    } catch (IOException e) {
      addWarn("could not close the syslog socket " + path, e);
    }
  }

  private static int severity(Level level) {
    return switch (level.toInt()) {
      case Level.ERROR_INT -> 3;
      case Level.WARN_INT -> 4;
      case Level.INFO_INT -> 6;
      default -> 7;
    };
  }
}
