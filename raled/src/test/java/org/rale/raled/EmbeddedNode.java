package org.rale.raled;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.rale.raled.config.ConfigReader;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.peer.TestNode;
import org.rale.raled.security.TrustedHosts;

/**
 * A whole node in this process, which does not trust loopback. It listens on {@link OwnAddress},
 * and any other loopback address stands for another machine. Linux opens connections from {@link
 * #NAT} unless they are bound, so the nodes see each other as if behind NAT.
 */
final class EmbeddedNode implements AutoCloseable {
  static final String NAT = "127.0.0.1";
  static final String STRANGER = "127.0.0.2";

  private static final int PATIENCE_MS = 30_000;
  private static final Set<Integer> TAKEN = ConcurrentHashMap.newKeySet();

  final int id;
  final int ralePort = freePort();
  final int dstorePort = freePort();
  final int httpPort = freePort();
  private final Path home;
  private final Map<String, String> variables = new HashMap<>();
  private DaemonNode node;

  EmbeddedNode(Path directory, int id) throws IOException {
    this.id = id;
    this.home = Files.createDirectory(directory.resolve("n" + id));
    Files.writeString(
        home.resolve("conf"),
        """
        node_id = %1$d
        node_name = n%1$d
        node_ip = %2$s
        rale_port = %3$d
        dstore_port = %4$d
        path = %5$s/data
        socket_path = %5$s/s
        communication_timeout = 30
        """
            .formatted(id, OwnAddress.TEXT, ralePort, dstorePort, home));
  }

  private static int freePort() throws IOException {
    return freePort(OwnAddress.TEXT);
  }

  static int freePort(String address) throws IOException {
    InetAddress own = InetAddress.getByName(address);
    try (ServerSocket tcp = new ServerSocket(0, 1, own);
        DatagramSocket udp = new DatagramSocket(tcp.getLocalPort(), own)) {
      return TAKEN.add(udp.getLocalPort()) ? udp.getLocalPort() : freePort(address);
    }
  }

  /** Sets a key's variable, and reloads the node if it runs. */
  EmbeddedNode set(String variable, Object value) {
    variables.put(variable, value.toString());
    if (node != null) {
      node.reload(config());
    }
    return this;
  }

  private NodeConfig config() {
    return ConfigReader.read(home.resolve("conf"), variables).config().orElseThrow();
  }

  EmbeddedNode start() throws Exception {
    node = new DaemonNode(config(), new TrustedHosts(host -> false));
    node.start(/* mayFound= */ true);
    return this;
  }

  /** Adds a node, which may be this one. */
  void add(EmbeddedNode other) {
    done(
        "ADD %d n%1$d %s %d %d"
            .formatted(other.id, OwnAddress.TEXT, other.ralePort, other.dstorePort));
  }

  /** Asks over the control socket. */
  String ask(String line) {
    try (SocketChannel socket = SocketChannel.open(UnixDomainSocketAddress.of(home.resolve("s")))) {
      socket.write(UTF_8.encode(line + "\n"));
      return new BufferedReader(Channels.newReader(socket, UTF_8)).readLine();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void done(String line) {
    assertThat(ask(line)).startsWith("OK");
  }

  void awaitStatus(String part) {
    TestNode.until("node " + id + " says " + part, () -> ask("STATUS").contains(part));
  }

  Connection connect(String from) throws IOException {
    return new Connection(from, dstorePort);
  }

  /** Sends one line over a new connection from this address. */
  String askFrom(String from, String line) {
    try (Connection connection = connect(from)) {
      return connection.ask(line);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    if (node != null) {
      node.requestStop(/* gracefully= */ false);
      try {
        node.awaitEnd();
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
      node = null;
    }
  }

  static final class Connection implements AutoCloseable {
    private final Socket socket = new Socket();
    private final BufferedReader in;

    Connection(String from, int port) throws IOException {
      this(from, OwnAddress.TEXT, port);
    }

    Connection(String from, String to, int port) throws IOException {
      socket.setSoTimeout(PATIENCE_MS);
      socket.bind(new InetSocketAddress(from, 0));
      socket.connect(new InetSocketAddress(to, port));
      in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
    }

    void send(String text) throws IOException {
      socket.getOutputStream().write(text.getBytes(UTF_8));
    }

    /** Returns null at the end. */
    String read() throws IOException {
      return in.readLine();
    }

    String ask(String line) throws IOException {
      send(line + "\n");
      return read();
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }
}
