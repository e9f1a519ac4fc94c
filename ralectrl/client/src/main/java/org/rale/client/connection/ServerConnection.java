package org.rale.client.connection;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.client.tls.TlsChannel;
import org.rale.client.tls.TlsContext;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;
import org.rale.request.Secret;

/**
 * A connection to one server. Its channel is non-blocking, because that is the only way to have a
 * deadline for connecting, sending and receiving on both TCP and Unix sockets.
 */
public final class ServerConnection implements Closeable {
  /** Why a user can't open a control socket. */
  static final String PERMISSION_DENIED = "permission denied";

  private final SocketChannel channel;
  private final Selector selector;
  private final SelectionKey key;
  private final ByteBuffer input = ByteBuffer.allocate(64 << 10);

  /** The channel for requests and replies: the socket itself, or TLS over it. */
  private ByteChannel data;

  /** Whether the next exchange begins with RESERVE, which then costs no round trip of its own. */
  private boolean claimsReserve;

  private ServerConnection(SocketChannel channel, Selector selector, SelectionKey key) {
    this.channel = channel;
    this.selector = selector;
    this.key = key;
    this.data = channel;
  }

  /**
   * Connects to the server, and logs in there. If its host name has several addresses, they are
   * tried in turn.
   *
   * @throws IOException if that fails; {@link #reason} explains it to the user
   * @throws Failure if the settings of {@code access} are wrong
   */
  public static ServerConnection open(
      ServerAddress server, ConnectionSecurity access, Deadline deadline)
      throws IOException, Failure {
    return open(server, access, deadline, deadline);
  }

  /**
   * @param reach the deadline for TCP's handshake alone, if the host has a single address
   */
  static ServerConnection open(
      ServerAddress server, ConnectionSecurity access, Deadline reach, Deadline deadline)
      throws IOException, Failure {
    if (server instanceof ServerAddress.Unix unix) {
      ServerConnection connection = connect(UnixDomainSocketAddress.of(unix.path()), deadline);
      connection.claimsReserve = access.usesReserve();
      return connection;
    }
    ServerAddress.Tcp tcp = (ServerAddress.Tcp) server;
    TlsContext tls = access.tls();
    InetAddress[] addresses = HostLookup.addresses(tcp.host(), deadline);
    for (int index = 0; index < addresses.length - 1; index++) {
      try {
        Deadline part = deadline.part(addresses.length - index);
        return connect(addresses[index], tcp, tls, access, part, part);
      } catch (IOException _) {
        // Another address may work. Only the failure of the last one is reported.
      }
    }
    return connect(
        addresses[addresses.length - 1],
        tcp,
        tls,
        access,
        addresses.length == 1 ? reach : deadline,
        deadline);
  }

  private static ServerConnection connect(
      InetAddress address,
      ServerAddress.Tcp server,
      @Nullable TlsContext tls,
      ConnectionSecurity access,
      Deadline reach,
      Deadline deadline)
      throws IOException, Failure {
    ServerConnection connection = connect(new InetSocketAddress(address, server.port()), reach);
    connection.claimsReserve = access.usesReserve();
    try {
      if (tls != null) {
        connection.encrypt(tls, server, deadline);
      }
      AccessRequest.Login login = access.login();
      if (login != null) {
        Optional<Failed> refusal = connection.logIn(login, deadline);
        if (refusal.isPresent()) {
          access.refused(server, refusal.get().text());
        }
      } else if (connection.data instanceof TlsChannel encrypted) {
        connection.proveSecret(encrypted, access.secrets(), deadline);
      }
      return connection;
    } catch (IOException | Failure e) {
      connection.close();
      throw e;
    }
  }

  private static ServerConnection connect(SocketAddress address, Deadline deadline)
      throws IOException {
    SocketChannel channel =
        address instanceof UnixDomainSocketAddress
            ? SocketChannel.open(StandardProtocolFamily.UNIX)
            : SocketChannel.open();
    Selector selector = null;
    try {
      channel.configureBlocking(false);
      selector = Selector.open();
      SelectionKey key = channel.register(selector, 0);
      if (!channel.connect(address)) {
        key.interestOps(SelectionKey.OP_CONNECT);
        while (!channel.finishConnect()) {
          long leftMs = deadline.leftMs();
          if (leftMs == 0) {
            throw new TimeoutException("timed out while connecting");
          }
          selector.select(leftMs);
        }
      }
      return new ServerConnection(channel, selector, key);
    } catch (IOException e) {
      if (selector != null) {
        selector.close();
      }
      channel.close();
      throw e;
    }
  }

  private void encrypt(TlsContext tls, ServerAddress.Tcp server, Deadline deadline)
      throws IOException {
    // A long request is several records, and none must wait for a delayed acknowledgment.
    channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    TlsChannel encrypted = tls.wrap(channel, server.host(), server.port());
    for (int awaited = encrypted.handshake(); awaited != 0; awaited = encrypted.handshake()) {
      long leftMs = deadline.leftMs();
      if (leftMs == 0) {
        throw new TimeoutException("timed out during the TLS handshake");
      }
      key.interestOps(awaited);
      selector.select(leftMs);
      selector.selectedKeys().clear();
    }
    data = encrypted;
  }

  /**
   * A server that has no secret refuses the proof and accepts the certificate alone. Any other
   * server explains the problem when it refuses the request.
   */
  private void proveSecret(TlsChannel encrypted, List<String> secrets, Deadline deadline)
      throws IOException {
    Optional<String> proof = secrets.isEmpty() ? Optional.empty() : encrypted.prove(secrets);
    if (proof.isPresent()) {
      Optional<Failed> refusal =
          logIn(new AccessRequest.Login(AccessRequest.NODE, new Secret(proof.get())), deadline);
      if (refusal.isPresent() && refusal.get().code() == ErrorCode.OVERLOADED) {
        throw new IOException(refusal.get().text());
      }
    }
  }

  /** Returns the server's refusal, if any. */
  private Optional<Failed> logIn(AccessRequest.Login login, Deadline deadline) throws IOException {
    Exchange exchange = exchange(Protocol.write(login, deadline.leftMs()), 1, deadline);
    IOException error = exchange.error();
    if (error != null) {
      throw error;
    }
    return Protocol.read(login, exchange.lines().getFirst())
            instanceof AccessResponse.Refused refused
        ? Optional.of(refused.failure())
        : Optional.empty();
  }

  /**
   * Explains the exception in this program's words: the JDK's messages are terse, and differ
   * between releases.
   */
  public static String reason(IOException e) {
    if (e instanceof UnknownHostException) {
      // Java passes on the C library's text for EAI_AGAIN, but not the code.
      return String.valueOf(e.getMessage()).contains("Temporary failure")
          ? "unknown host name: no name server could be reached"
          : "unknown host name";
    }
    String message = String.valueOf(e.getMessage()).replace(" (connect failed)", "");
    return switch (message) {
      case "null", "" -> e.getClass().getSimpleName();
      case "Connection refused" -> "connection refused";
      case "Connection timed out" -> "connection timed out";
      case "No such file or directory" -> "no such socket";
      case "Permission denied" -> PERMISSION_DENIED;
      case "Connection reset", "Connection reset by peer", "Broken pipe" ->
          "the server closed the connection without an answer";
      default -> message;
    };
  }

  /**
   * An open connection without a selector.
   *
   * @param channel the non-blocking channel to wait for
   * @param data the channel for requests and replies: the same channel, or TLS over it. After a
   *     read that fills its buffer, more data may be buffered, which a selector does not report
   */
  public record Channels(SocketChannel channel, ByteChannel data) {}

  /**
   * Hands the channels over to a caller that does not use {@link #exchange}. This object must not
   * be used any more.
   */
  public Channels release() throws IOException {
    selector.close();
    return new Channels(channel, data);
  }

  /** Returns whether the server has neither closed the connection nor sent anything unasked. */
  boolean isIdle() {
    try {
      return data.read(ByteBuffer.allocate(1)) == 0;
    } catch (IOException _) {
      return false;
    }
  }

  /**
   * The result of {@link #exchange}.
   *
   * @param sent whether the server may have received any part of the request
   * @param lines the replies; fewer than expected only if there is an error
   * @param error why replies are missing; null if all came
   */
  record Exchange(boolean sent, List<byte[]> lines, @Nullable IOException error) {
    boolean timedOut() {
      return error instanceof TimeoutException;
    }
  }

  /**
   * Sends the request and waits for its replies.
   *
   * @param request one or more lines
   * @param replies how many lines to wait for
   */
  Exchange exchange(byte[] request, int replies, Deadline deadline) {
    boolean claims = claimsReserve;
    claimsReserve = false;
    ByteBuffer output = ByteBuffer.wrap(claims ? Protocol.withReserve(request) : request);
    ReplyLines buffer = new ReplyLines();
    List<byte[]> lines = List.of();
    IOException error = null;
    while (error == null && lines.size() < replies) {
      error = step(output, buffer, deadline);
      lines = buffer.lines();
      // A server that refuses the whole connection sends a single line, without the claim's id.
      if (claims && !lines.isEmpty() && Protocol.answersReserve(lines.getFirst())) {
        lines = lines.subList(1, lines.size());
      }
    }
    int count = Math.min(replies, lines.size());
    return new Exchange(output.position() > 0, lines.subList(0, count), error);
  }

  /** Sends a short request whose reply the caller takes with {@link #receive}. */
  void send(byte[] request, Deadline deadline) throws IOException {
    ByteBuffer output = ByteBuffer.wrap(request);
    for (data.write(output); output.hasRemaining(); data.write(output)) {
      await(SelectionKey.OP_WRITE, deadline);
    }
  }

  /** Receives at least one byte, and returns how many. */
  int receive(ByteBuffer target, Deadline deadline) throws IOException {
    int count = data.read(target);
    for (; count == 0; count = data.read(target)) {
      await(SelectionKey.OP_READ, deadline);
    }
    if (count < 0) {
      throw new IOException("the server closed the connection without an answer");
    }
    return count;
  }

  private void await(int event, Deadline deadline) throws IOException {
    long leftMs = deadline.leftMs();
    if (leftMs == 0) {
      throw new TimeoutException("no answer in time");
    }
    key.interestOps(event);
    selector.select(leftMs);
    selector.selectedKeys().clear();
  }

  /**
   * Waits until the channel is ready, and reads or writes once. Returns the error that ends the
   * exchange, or null to go on.
   */
  private @Nullable IOException step(ByteBuffer output, ReplyLines buffer, Deadline deadline) {
    try {
      long leftMs = deadline.leftMs();
      if (leftMs == 0) {
        return new TimeoutException("no answer in time");
      }
      boolean toSend = output.hasRemaining();
      key.interestOps(toSend ? SelectionKey.OP_READ | SelectionKey.OP_WRITE : SelectionKey.OP_READ);
      selector.select(leftMs);
      selector.selectedKeys().clear();
      // Read before writing: a server that refuses the request may reply and close the connection
      // before it has received all of it.
      if (key.isReadable()) {
        boolean full = true;
        while (full) {
          int count = data.read(input.clear());
          if (count < 0) {
            return new IOException("the server closed the connection without an answer");
          }
          full = !input.hasRemaining();
          buffer.add(input.flip());
        }
      } else if (toSend && key.isWritable()) {
        data.write(output);
      }
      return null;
    } catch (IOException e) {
      return e;
    }
  }

  @Override
  public void close() {
    try {
      // A channel that is still registered takes longer to close.
      selector.close();
      data.close();
    } catch (IOException _) {
      // Closing comes after the exchange, so its failure can't change the result.
    }
  }

  /** Thrown when the deadline passes before the server accepts the connection or replies. */
  static final class TimeoutException extends IOException {
    TimeoutException(String message) {
      super(message);
    }
  }
}
