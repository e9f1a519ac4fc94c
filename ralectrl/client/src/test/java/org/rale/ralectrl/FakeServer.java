package org.rale.ralectrl;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.AsynchronousCloseException;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** A scripted server, which serves one connection at a time. */
public final class FakeServer implements AutoCloseable {
  static final String STATUS =
      "{\"status\":\"ok\",\"node_id\":1,\"role\":\"leader\",\"cluster_size\":3,"
          + "\"leader_id\":1,\"last_applied\":9}";

  /** Open as long as the tests run. */
  private static final List<SocketChannel> TAKEN = new CopyOnWriteArrayList<>();

  private final ServerSocketChannel listener;
  private final @Nullable SSLContext tls;
  private final List<String> requests = new CopyOnWriteArrayList<>();

  /** What the server does with a connection. */
  public interface Conduct {
    void serve(Peer peer) throws IOException;
  }

  /** The client as the server sees it. */
  public final class Peer {
    private final BufferedReader reader;
    private final OutputStream output;
    private @Nullable SSLSession session;

    private Peer(SocketChannel channel) {
      // A client may begin a TLS handshake, which is not UTF-8.
      CharsetDecoder lenient =
          StandardCharsets.UTF_8.newDecoder().onMalformedInput(CodingErrorAction.REPLACE);
      reader = new BufferedReader(Channels.newReader(channel, lenient, -1));
      output = Channels.newOutputStream(channel);
    }

    private Peer(SSLSocket socket) throws IOException {
      session = socket.getSession();
      reader =
          new BufferedReader(
              new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
      output = socket.getOutputStream();
    }

    /** The name in the client's certificate. */
    String certified() throws IOException {
      return Objects.requireNonNull(session).getPeerPrincipal().getName();
    }

    /** The next request; null when the client is gone. */
    public String read() throws IOException {
      String line = reader.readLine();
      // An agent begins with this claim. The answer is that of release 0.9.
      if ("{\"command\":\"RESERVE\",\"id\":\"reserve\"}".equals(line)) {
        write("{\"status\":\"error\",\"id\":\"reserve\",\"code\":\"BAD_REQUEST\"}\n");
        line = reader.readLine();
      }
      if (line != null) {
        requests.add(line);
      }
      return line;
    }

    public void write(String text) throws IOException {
      output.write(text.getBytes(StandardCharsets.UTF_8));
    }
  }

  private FakeServer(
      ServerSocketChannel listener, @Nullable SSLContext tls, List<Conduct> conducts) {
    this.listener = listener;
    this.tls = tls;
    startThread(conducts);
  }

  private void startThread(List<Conduct> conducts) {
    Thread thread = new Thread(() -> serve(conducts), "fake-server");
    thread.setDaemon(true);
    thread.start();
  }

  /** Each connection gets the next conduct; the last one is repeated. */
  public static FakeServer tcp(Conduct... conducts) throws IOException {
    return tcp(InetAddress.getLoopbackAddress(), conducts);
  }

  public static FakeServer tcp(InetAddress address, Conduct... conducts) throws IOException {
    return listen(ServerSocketChannel.open(), new InetSocketAddress(address, 0), conducts);
  }

  /** Serves two connections at once, for a client that keeps one open beside others. */
  static FakeServer concurrent(Conduct conduct) throws IOException {
    ServerSocketChannel listener = ServerSocketChannel.open();
    listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    FakeServer server = new FakeServer(listener, null, List.of(conduct));
    server.startThread(List.of(conduct));
    return server;
  }

  /** Speaks TLS, and asks for a client certificate. */
  static FakeServer tls(SSLContext context, Conduct... conducts) throws IOException {
    ServerSocketChannel listener = ServerSocketChannel.open();
    listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    return new FakeServer(listener, context, List.of(conducts));
  }

  public static FakeServer unix(Path path, Conduct... conducts) throws IOException {
    return listen(
        ServerSocketChannel.open(StandardProtocolFamily.UNIX),
        UnixDomainSocketAddress.of(path),
        conducts);
  }

  private static FakeServer listen(
      ServerSocketChannel listener, SocketAddress address, Conduct... conducts) throws IOException {
    return new FakeServer(listener.bind(address), null, List.of(conducts));
  }

  /** Replies to STATUS with {@link #STATUS}, and to anything else as given. */
  public static Conduct replying(String reply) {
    return peer -> {
      for (String line = peer.read(); line != null; line = peer.read()) {
        peer.write((line.contains("\"command\":\"STATUS\"") ? STATUS : reply) + "\n");
      }
    };
  }

  public static Conduct failing(String code, String message) {
    return replying(
        "{\"status\":\"error\",\"code\":\"%s\",\"message\":\"%s\"}".formatted(code, message));
  }

  /** Reads requests and never replies. */
  public static Conduct silent() {
    return peer -> {
      String line = peer.read();
      while (line != null) {
        line = peer.read();
      }
    };
  }

  /** Reads this many requests, replies only to STATUS, and closes the connection. */
  public static Conduct closingAfter(int lines) {
    return peer -> {
      for (int line = 0; line < lines; line++) {
        if (peer.read().contains("\"command\":\"STATUS\"")) {
          peer.write(STATUS + "\n");
        }
      }
    };
  }

  private void serve(List<Conduct> conducts) {
    try {
      for (int connection = 0; ; connection++) {
        try (SocketChannel channel = listener.accept()) {
          Peer peer = tls == null ? new Peer(channel) : new Peer(encrypted(tls, channel));
          conducts.get(Math.min(connection, conducts.size() - 1)).serve(peer);
        } catch (AsynchronousCloseException e) {
          return;
        } catch (IOException e) {
          if (!listener.isOpen()) {
            return;
          }
          // A client that resets its connection ends only that connection.
        }
      }
    } catch (RuntimeException e) {
      requests.add("the fake server failed: " + e);
    }
  }

  private static SSLSocket encrypted(SSLContext tls, SocketChannel channel) throws IOException {
    SSLSocket socket =
        (SSLSocket)
            tls.getSocketFactory()
                .createSocket(channel.socket(), InputStream.nullInputStream(), true);
    socket.setWantClientAuth(true);
    socket.startHandshake();
    return socket;
  }

  /** Returns all lines received, in order. */
  public List<String> requests() {
    return List.copyOf(requests);
  }

  public int port() {
    try {
      return ((InetSocketAddress) listener.getLocalAddress()).getPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public String address() {
    return "127.0.0.1:" + port();
  }

  public String host() {
    return listener.socket().getInetAddress().getHostAddress();
  }

  /**
   * Returns an address that refuses connections. Its port stays bound, so that nothing else can use
   * it.
   */
  public static String closedAddress() throws IOException {
    SocketChannel taken = SocketChannel.open();
    taken.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    TAKEN.add(taken);
    return "127.0.0.1:" + ((InetSocketAddress) taken.getLocalAddress()).getPort();
  }

  /** Creates a stale socket file. */
  static void leaveBehind(Path path) throws IOException {
    try (ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      listener.bind(UnixDomainSocketAddress.of(path));
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
