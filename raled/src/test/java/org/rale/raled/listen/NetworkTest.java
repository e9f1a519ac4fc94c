package org.rale.raled.listen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.bytes.Bytes;
import org.rale.raled.io.EventLoops;
import org.rale.raled.io.PortException;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.limits.ClientLimits;
import org.rale.raled.peer.NetConfig;
import org.rale.raled.peer.RawPeer;
import org.rale.raled.peer.TestNode;
import org.rale.raled.peer.TestNodeEvents;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.session.TestSessions;
import org.rale.request.Limits;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.Handshake;
import org.rale.wire.Identity;

/** The listeners for clients, tested over real sockets. */
@Tag("slow")
final class NetworkTest {
  private static final int MAX_CONNECTIONS = 4;

  @TempDir Path directory;

  private final BlockingQueue<Consumer<Response>> held = new LinkedBlockingQueue<>();
  private final List<AutoCloseable> open = new ArrayList<>();

  /** For each change and watch, whether it may use the reserve. */
  private final List<Boolean> reserved = new CopyOnWriteArrayList<>();

  /** PING at once, GET with the key, STOP likewise; KEYS waits for the test. */
  private final RequestHandler node =
      (request, timeoutMs, reply) -> {
        if (request instanceof Request.Change change) {
          reserved.add(change.reserved());
        } else if (request instanceof Request.Watch watch) {
          reserved.add(watch.reserved());
        }
        if (request instanceof Request.Get get) {
          reply.accept(new Response.Value(get.key(), 1, 1, 1));
        } else if (request instanceof Request.Keys) {
          held.add(reply);
        } else if (request instanceof Request.Stop) {
          reply.accept(new Response.Stopping());
        } else {
          reply.accept(new Response.Pong());
        }
      };

  @AfterEach
  void close() throws Exception {
    for (int i = open.size() - 1; i >= 0; i--) {
      open.get(i).close();
    }
  }

  private NetConfig config(int ralePort, int dstorePort) {
    ClientLimits clients = new ClientLimits(MAX_CONNECTIONS, 1_000, Limits.MAX_VALUE_BYTES);
    Path socket = directory.resolve("c.sock");
    return new NetConfig(
        "127.0.0.1",
        ralePort,
        dstorePort,
        socket,
        false,
        1,
        50,
        5_000,
        10_000,
        clients,
        new SecurityContext(SecuritySettings.OFF));
  }

  private Network network(boolean nio) throws PortException {
    Network network = Network.bind(config(0, 0), nio ? EventLoops.nio() : EventLoops.best());
    open.add(network);
    network.open(TestSessions.of(node));
    return network;
  }

  private final class Client implements AutoCloseable {
    private final Socket socket;
    private final BufferedReader reader;

    Client(Network network) throws IOException {
      socket = new Socket(InetAddress.getLoopbackAddress(), network.dstoreAddress().getPort());
      socket.setSoTimeout(30_000);
      reader =
          new BufferedReader(
              new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
      open.add(this);
    }

    Client say(String text) throws IOException {
      socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
      return this;
    }

    String hear() throws IOException {
      return reader.readLine();
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void tcpPortServesPingAndGetButRefusesStop(boolean nio) throws Exception {
    Client client = new Client(network(nio));
    client.say("PING\r\nGET a\nSTOP\n");
    assertThat(client.hear()).isEqualTo("OK: PONG");
    assertThat(client.hear()).isEqualTo("OK: a");
    assertThat(client.hear()).startsWith("ERROR: STOP");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aClientOfHttpWaitsWhileAcceptingIsSuspended(boolean nio) throws Exception {
    Network network = network(nio);
    BlockingQueue<Object> accepted = new LinkedBlockingQueue<>();
    network.bindHttp("127.0.0.1", 0);
    network.openHttp(accepted::add);
    network.acceptHttp(false);
    try (Socket http = new Socket()) {
      http.connect(network.httpAddress());
      http.getOutputStream().write("GET / HTTP/1.1\r\n".getBytes(StandardCharsets.UTF_8));
      // One thread accepts on both ports, so it has had the chance to accept the earlier client.
      assertThat(new Client(network).say("PING\n").hear()).isEqualTo("OK: PONG");
      assertThat(network.connections()).isEqualTo(1);

      network.acceptHttp(true);
      assertThat(accepted.poll(30, TimeUnit.SECONDS)).isNotNull();
      assertThat(network.connections()).isEqualTo(2);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLongRequestOverHttpIsReadInShortRounds(boolean nio) throws Exception {
    Network network = network(nio);
    BlockingQueue<Integer> rounds = new LinkedBlockingQueue<>();
    network.bindHttp("127.0.0.1", 0);
    network.openHttp(channel -> channel.pipeline().addLast(new RoundMeter(rounds)));
    try (Socket http = new Socket()) {
      http.connect(network.httpAddress());
      int unread = 8 << 20;
      http.getOutputStream().write(new byte[unread]);
      while (unread > 0) {
        Integer bytes = rounds.poll(30, TimeUnit.SECONDS);
        assertThat(bytes).isLessThanOrEqualTo(ClientLimits.READ_BYTES_PER_ROUND);
        unread -= bytes;
      }
    }
  }

  /** Reports how many bytes each round of the event loop has read. */
  private static final class RoundMeter extends SimpleChannelInboundHandler<ByteBuf> {
    private final BlockingQueue<Integer> rounds;
    private int bytes;

    RoundMeter(BlockingQueue<Integer> rounds) {
      this.rounds = rounds;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, ByteBuf read) {
      bytes += read.readableBytes();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
      rounds.add(bytes);
      bytes = 0;
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aHalfClosedClientGetsEveryReplyAndThenTheEnd(boolean nio) throws Exception {
    Client client = new Client(network(nio));
    int requests = 50_000;
    Thread writer =
        new Thread(() -> {
          try {
            client.say("GET abcdefgh\n".repeat(requests));
            client.socket.shutdownOutput();
          } catch (IOException e) {
            throw new IllegalStateException(e);
          }
        });
    writer.start();
    for (int i = 0; i < requests; i++) {
      assertThat(client.hear()).isEqualTo("OK: abcdefgh");
    }
    assertThat(client.hear()).isNull();
    writer.join();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void halfClosedClientGetsRepliesToQueuedRequests(boolean nio) throws Exception {
    Network network = network(nio);
    Client client = new Client(network);
    client.say("KEYS\nPUT k v\nKEYS\n");
    client.socket.shutdownOutput();
    Consumer<Response> keys = held.take();
    // Once the client's event loop has served other clients, it has seen the end of the input.
    for (int i = 0; i < 8; i++) {
      try (Client other = new Client(network)) {
        assertThat(other.say("PING\n").hear()).isEqualTo("OK: PONG");
      }
    }
    keys.accept(new Response.KeyList(List.of(), true, 0));
    assertThat(client.hear()).contains("\"truncated\":true");
    assertThat(client.hear()).isEqualTo("OK: PONG");
    held.take().accept(new Response.KeyList(List.of(), false, 0));
    assertThat(client.hear()).contains("\"truncated\":false");
    assertThat(client.hear()).isNull();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void controlSocketServesRequestsIncludingStop(boolean nio) throws Exception {
    network(nio);
    Path path = directory.resolve("c.sock");
    try (SocketChannel client = SocketChannel.open(UnixDomainSocketAddress.of(path))) {
      client.write(ByteBuffer.wrap("PING\nSTOP\n".getBytes(StandardCharsets.UTF_8)));
      BufferedReader reader =
          new BufferedReader(Channels.newReader(client, StandardCharsets.UTF_8));
      assertThat(reader.readLine()).isEqualTo("OK: PONG");
      assertThat(reader.readLine()).isEqualTo("OK: stopping");
    }
    assertThat(directory.toFile().list()).containsExactly("c.sock");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void halfClosedControlSocketClientGetsItsPendingReply() throws Exception {
    network(false);
    Path path = directory.resolve("c.sock");
    try (SocketChannel client = SocketChannel.open(UnixDomainSocketAddress.of(path))) {
      client.write(ByteBuffer.wrap("KEYS\n".getBytes(StandardCharsets.UTF_8)));
      client.shutdownOutput();
      held.take().accept(new Response.KeyList(List.of(), true, 0));
      String reply =
          new String(Channels.newInputStream(client).readAllBytes(), StandardCharsets.UTF_8);
      assertThat(reply).contains("\"truncated\":true");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oversizedLineGetsAnErrorBeforeTheConnectionCloses(boolean nio) throws Exception {
    Client client = new Client(network(nio));
    client.say("PUT a " + "x".repeat(Limits.MAX_LINE_BYTES + 1_000_000) + "\n");
    assertThat(client.hear()).startsWith("ERROR: the line has more than 2097152 bytes");
    assertThat(client.hear()).isNull();
  }

  @Test
  void S_29_boundedReserveServesAgentsWhenClientsHaveAllConnections() throws Exception {
    Network network = network(false);
    for (int i = 0; i < MAX_CONNECTIONS; i++) {
      assertThat(new Client(network).say("PING\n").hear()).isEqualTo("OK: PONG");
    }
    assertThat(network.fullestPort().share()).isEqualTo(1);
    List<Client> agents = new ArrayList<>();
    Client agent = new Client(network).say("RESERVE\nGET a\n");
    while (agent.hear().equals("OK")) {
      assertThat(agent.hear()).isEqualTo("OK: a");
      agents.add(agent);
      assertThat(agents).hasSizeLessThanOrEqualTo(64);
      agent = new Client(network).say("RESERVE\nGET a\n");
    }
    // More silent clients than the slots above the limit hold.
    for (int i = 0; i < 150; i++) {
      new Client(network);
    }
    assertThat(new Client(network).say("STATUS\n").hear()).startsWith("OK");
    assertThat(agents.getFirst().say("GET b\n").hear()).isEqualTo("OK: b");
    agents.getFirst().close();
    assertTimeoutPreemptively(
        Duration.ofSeconds(30),
        () -> {
          while (!new Client(network).say("RESERVE\n").hear().equals("OK")) {
            Thread.onSpinWait();
          }
        });
  }

  @Test
  void S_29_onlyRequestsAfterReserveMayUseIt() throws Exception {
    Client client = new Client(network(false));
    client.say("PUT k v\nWATCH k\nRESERVE\nPUT k v\nWATCH k\n");
    for (int i = 0; i < 5; i++) {
      client.hear();
    }
    assertThat(reserved).containsExactly(false, false, true, true);
  }

  @Test
  void S_16_maxConnectionsRefusesClientsButAdmitsPeers() throws Exception {
    Network network = network(false);
    network.transport().start(new TestNodeEvents(), TestNode.view(new Identity(7, 1, 11)));
    List<Client> clients = new ArrayList<>();
    for (int i = 0; i < MAX_CONNECTIONS; i++) {
      Client client = new Client(network).say("PING\n");
      assertThat(client.hear()).isEqualTo("OK: PONG");
      clients.add(client);
    }
    Client refused = new Client(network).say("PING\n");
    assertThat(refused.hear()).startsWith("ERROR: ").contains("4 connections");
    assertThat(refused.hear()).isNull();
    Client json = new Client(network).say("{\"command\":\"PING\",\"id\":7}\n");
    assertThat(json.hear()).startsWith("{\"status\":\"error\",\"code\":\"OVERLOADED\"");
    Client silent = new Client(network);
    assertThat(silent.hear()).startsWith("ERROR: ").contains("4 connections");

    try (RawPeer peer = new RawPeer(network.dstoreAddress().getPort())) {
      assertThat(peer.greet(new Handshake.Hello(new Identity(7, 2, 12), 9, 1, 1)))
          .isInstanceOf(Handshake.Welcome.class);
    }

    clients.get(0).close();
    refused.close();
    json.close();
    silent.close();
    TestNode.until("a place is free", () -> network.connections() < MAX_CONNECTIONS);
    assertThat(new Client(network).say("PING\n").hear()).isEqualTo("OK: PONG");
  }

  private String local(String line) throws IOException {
    SocketChannel client =
        SocketChannel.open(UnixDomainSocketAddress.of(directory.resolve("c.sock")));
    open.add(client);
    client.write(ByteBuffer.wrap(line.getBytes(StandardCharsets.UTF_8)));
    return new BufferedReader(Channels.newReader(client, StandardCharsets.UTF_8)).readLine();
  }

  @Test
  void S_16_onlyStatusAndControlSocketStopAreServedAtTheConnectionLimit() throws Exception {
    Network network = network(false);
    for (int i = 0; i < MAX_CONNECTIONS; i++) {
      assertThat(local("PING\n")).isEqualTo("OK: PONG");
      assertThat(new Client(network).say("PING\n").hear()).isEqualTo("OK: PONG");
    }
    Client monitor = new Client(network).say("STATUS\n");
    assertThat(monitor.hear()).isEqualTo("OK: PONG");
    assertThat(monitor.hear()).as("one request").isNull();
    Client user = new Client(network).say("{\"auth\":\"bob:b1\",\"command\":\"STATUS\"}\n");
    assertThat(user.hear()).startsWith("{\"status\":\"ok\"");
    Client changes = new Client(network).say("STATUS\nPUT a b\n");
    assertThat(changes.hear()).startsWith("ERROR: ").contains("4 connections");
    assertThat(changes.hear()).isNull();
    assertThat(new Client(network).say("STOP\n").hear()).startsWith("ERROR: STOP");
    assertThat(local("{\"command\":\"STATUS\"}\n")).startsWith("{\"status\":\"ok\"");
    assertThat(local("STOP\n")).isEqualTo("OK: stopping");
    assertThat(local("GET a\n")).startsWith("ERROR: ").contains("4 connections");
    assertThat(local("")).startsWith("ERROR: ").contains("4 connections");
    assertThat(local("x".repeat(5_000))).startsWith("ERROR: ").contains("4 connections");
  }

  @Test
  void clientThatDoesNotReadItsRepliesDoesNotBlockAnotherClient() throws Exception {
    Network network = network(false);
    Client stuck = new Client(network);
    Thread writer =
        new Thread(() -> {
          try {
            stuck.say(("GET " + "k".repeat(1_000) + "\n").repeat(100_000));
          } catch (IOException e) {
            // The test is over, and closed the connection.
          }
        });
    writer.start();
    Client good = new Client(network);
    for (int i = 0; i < 100; i++) {
      assertThat(good.say("PING\n").hear()).isEqualTo("OK: PONG");
    }
    stuck.close();
    writer.join();
  }

  @Test
  void shutdownAnswersPendingRequestsAndRemovesTheSocket() throws Exception {
    Network network = network(false);
    Client client = new Client(network).say("KEYS\n");
    Consumer<Response> reply = held.take();
    Thread stop = new Thread(() -> network.finishClients(30_000));
    stop.start();
    TestNode.until("no door is open", () -> !Files.exists(directory.resolve("c.sock")));
    reply.accept(new Response.KeyList(List.of(Bytes.utf8("a")), false, 0));
    assertThat(client.hear()).contains("\"a\"");
    assertThat(client.hear()).isNull();
    stop.join();
  }

  @Test
  void shutdownClosesUnansweredConnectionsAfterTheTimeout() throws Exception {
    Network network = network(false);
    Client client = new Client(network).say("KEYS\n");
    held.take();
    network.finishClients(1);
    assertThat(client.hear()).isNull();
  }

  @Test
  void portInUseIsReportedAndOtherListenersAreReleased() throws Exception {
    int free;
    try (DatagramSocket probe = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      free = probe.getLocalPort();
    }
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      int port = taken.getLocalPort();
      assertThatThrownBy(() -> Network.bind(config(free, port)))
          .isInstanceOf(PortException.class)
          .hasMessageContaining("port " + port + "/tcp")
          .hasMessageContaining("dstore_port");
      assertThatCode(() -> Network.bind(config(free, 0)).close()).doesNotThrowAnyException();
    }
    assertThat(directory.toFile().list()).isEmpty();
  }

  @Test
  void aSecondNodeWithTheSameControlSocketIsRefused() throws Exception {
    network(false);
    assertThatThrownBy(() -> Network.bind(config(0, 0)))
        .isInstanceOf(PortException.class)
        .hasMessageContaining("is in use by a running process");
    assertThat(directory.resolve("c.sock")).exists();
  }

  @Test
  void S_17_keepsServingAfterManyConnectionsSendGarbage() throws Exception {
    Network network = network(false);
    IntStream.range(0, 50)
        .forEach(seed -> {
          byte[] garbage = new byte[10_000];
          new java.util.Random(seed).nextBytes(garbage);
          try (Socket socket =
              new Socket(InetAddress.getLoopbackAddress(), network.dstoreAddress().getPort())) {
            socket.getOutputStream().write(garbage);
          } catch (IOException e) {
            // Cut off in the middle, which is fine.
          }
        });
    // Some of them may still be in the accept queue, and use up the connection slots.
    TestNode.until("a client is served", () -> pongs(network));
  }

  private boolean pongs(Network network) {
    try {
      return new Client(network).say("PING\n").hear().equals("OK: PONG");
    } catch (IOException e) {
      return false;
    }
  }
}
