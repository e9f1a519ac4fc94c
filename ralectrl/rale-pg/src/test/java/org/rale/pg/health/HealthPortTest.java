package org.rale.pg.health;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Sockets;
import org.rale.process.Until;
import org.slf4j.event.Level;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.SubstituteLogger;

class HealthPortTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final String FAST = "synchronous_mode = on\nfailover = fast\n";

  @TempDir Path home;
  private final AtomicLong now = new AtomicLong();
  private final AtomicBoolean frozen = new AtomicBoolean();
  private final Deque<SubstituteLoggingEvent> log = new ConcurrentLinkedDeque<>();
  private final AtomicBoolean hasAddress = new AtomicBoolean(true);
  private final HealthPort health =
      new HealthPort(
          now::get,
          frozen::get,
          new SubstituteLogger("test", log, false),
          address -> !address.equals(LOOPBACK) || hasAddress.get());
  private final List<Closeable> opened = new ArrayList<>();
  private int port;

  @AfterEach
  void close() {
    health.close();
    opened.forEach(Listener::discard);
  }

  private Settings settings(String more) throws Exception {
    assertThat(Files.writeString(home.resolve("postgres"), "").toFile().setExecutable(true))
        .isTrue();
    String least = "node = pg1\ndata_directory = /srv/data\nlisten_addresses = 127.0.0.1\n";
    return Settings.read(
        Files.writeString(home.resolve("conf"), least + "bin_directory = " + home + "\n" + more));
  }

  private void listen() throws Exception {
    try (ServerSocket free = new ServerSocket(0, 1, LOOPBACK)) {
      port = free.getLocalPort();
    }
    health.configure(settings("http_port = " + port));
  }

  private Socket send(String text) throws IOException {
    Socket socket = new Socket(LOOPBACK, port);
    opened.add(socket);
    socket.setSoTimeout(30_000);
    socket.getOutputStream().write(text.getBytes(US_ASCII));
    return socket;
  }

  private static String reply(Socket socket) throws IOException {
    return new String(socket.getInputStream().readAllBytes(), US_ASCII);
  }

  private String get(String path) throws IOException {
    return reply(send("GET " + path + " HTTP/1.0\r\n\r\n")).substring(9, 12);
  }

  @Test
  void primaryCheckReturns503WhilePostgresIsFrozenOrTheAgentHangs() throws Exception {
    listen();
    assertThat(get("/primary")).isEqualTo("503");
    health.publish(ChecksTest.PRIMARY, null, List.of());
    assertThat(get("/primary")).isEqualTo("200");
    frozen.set(true);
    assertThat(List.of(get("/primary"), get("/health"), get("/liveness")))
        .containsExactly("503", "503", "200");
    frozen.set(false);
    now.set(HealthPort.MAX_AGE_MS);
    assertThat(get("/primary")).isEqualTo("200");
    now.incrementAndGet();
    assertThat(List.of(get("/primary"), get("/liveness"))).containsOnly("503");
  }

  @Test
  void slowClientsDoNotBlockHealthChecksAndOldestIsClosedAtConnectionLimit() throws Exception {
    listen(600_000);
    Socket oldest = send("");
    for (int count = 0; count < Listener.MAX_CONNECTIONS; count++) {
      send("GET / HTTP/1.1\r\n");
    }
    Socket slow = send("GET / HT");

    assertThat(get("/")).isEqualTo("200");
    assertThat(reply(oldest)).isEmpty();
    slow.getOutputStream().write("TP/1.0\n\n".getBytes(US_ASCII));
    assertThat(reply(slow)).endsWith("GET / HTTP/1.0");
  }

  @Test
  void silentOrTricklingConnectionIsClosedAfterTheRequestTimeout() throws Exception {
    listen(50);
    assertThat(reply(send(""))).isEmpty();
    OutputStream trickling = send("GET /").getOutputStream();
    Until.holds(
        "a client that keeps sending is disconnected",
        Duration.ofSeconds(10),
        () -> {
          try {
            trickling.write('x');
            return false;
          } catch (IOException e) {
            return true;
          }
        });
  }

  @Test
  void oversizedRequestGetsStatus431() throws Exception {
    listen();
    assertThat(reply(send("x".repeat(Listener.MAX_REQUEST_BYTES)))).startsWith("HTTP/1.0 431");
  }

  private void listen(long timeoutMs) throws IOException {
    ServerSocketChannel socket =
        ServerSocketChannel.open().bind(new InetSocketAddress(LOOPBACK, 0), 512);
    port = socket.socket().getLocalPort();
    Listener listener =
        new Listener(List.of(socket), timeoutMs, line -> new Reply(Reply.Status.OK, line));
    opened.add(listener::close);
  }

  @Test
  void portIsOpenByDefaultOnlyWithFastFailover() throws Exception {
    assertThat(settings("").httpPort().number()).isZero();
    assertThat(settings(FAST).httpPort().number()).isEqualTo(8008);
    assertThat(settings(FAST + "http_port = 0").httpPort().number()).isZero();
    assertThat(settings(FAST + "port = 65000").httpPort().number()).isZero();
    assertThatThrownBy(() -> settings("http_port = 5432")).isInstanceOf(Failure.class);
  }

  @Test
  void portInUseIsAnErrorIfSetExplicitlyAndAWarningIfItIsTheDefault() throws Exception {
    listen();
    try (ServerSocket taken = new ServerSocket(0, 1, LOOPBACK)) {
      Settings explicit = settings("http_port = " + taken.getLocalPort());
      assertThatThrownBy(() -> health.configure(explicit)).isInstanceOf(Failure.class);
      assertThat(get("/patroni")).isEqualTo("200");

      health.configure(settings(FAST + "port = " + (taken.getLocalPort() - 2576)));
      assertThat(log.getLast().getLevel()).isEqualTo(Level.WARN);
      assertThat(log.getLast().getMessage()).startsWith("could not listen");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1", "127.0.3.8, 127.0.0.1"})
  void lateAddressIsBoundWhenItComesAndFreedWithTheOthers(String list) throws Exception {
    try (ServerSocket free = new ServerSocket(0, 1, LOOPBACK)) {
      port = free.getLocalPort();
    }
    hasAddress.set(false);
    health.configure(settings("http_port = %d\nlisten_addresses = %s".formatted(port, list)));
    assertThat(Sockets.canBind(LOOPBACK, port)).isTrue();

    hasAddress.set(true);
    Until.holds("the port is bound", () -> !Sockets.canBind(LOOPBACK, port));
    assertThat(get("/patroni")).isEqualTo("200");
    health.configure(settings("http_port = 0"));
    assertThat(Sockets.canBind(LOOPBACK, port)).isTrue();
  }

  @Test
  void portZeroClosesTheListener() throws Exception {
    listen();
    health.configure(settings("http_port = 0"));
    try (ServerSocket again = new ServerSocket(port, 1, LOOPBACK)) {
      assertThat(again.isBound()).isTrue();
    }
  }
}
