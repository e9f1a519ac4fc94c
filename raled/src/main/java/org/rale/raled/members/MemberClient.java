package org.rale.raled.members;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.OptionalInt;
import org.rale.bytes.MalformedException;
import org.rale.protocol.ReplyParser;
import org.rale.protocol.RequestWriter;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.Tls;
import org.rale.raled.security.TlsFailure;
import org.rale.raled.security.seal.SealedStreams;
import org.rale.request.AccessRequest;
import org.rale.request.Request;
import org.rale.request.Response;

/** A client connection to one server. It sends requests as lines of JSON, one at a time. */
public final class MemberClient implements Closeable {
  private static final int CONNECT_MS = 2_000;

  /** How much longer than the request's own timeout this client waits for the reply. */
  private static final int MARGIN_MS = 2_000;

  /**
   * Lists of members and statuses are short. A longer reply does not come from a RALE server
   * (S-17).
   */
  private static final int MAX_REPLY_BYTES = 1 << 20;

  /** For its timeout; what is said goes through the streams. */
  private final Socket socket;

  private final InputStream in;
  private final OutputStream out;
  private final ReplyParser parser = new ReplyParser();

  private MemberClient(Socket socket, InputStream in, OutputStream out) {
    this.socket = socket;
    this.in = in;
    this.out = out;
  }

  /** Connects; the addresses of a name are tried in turn. */
  public static MemberClient open(MemberAddress server, SecurityContext protection)
      throws IOException {
    InetAddress[] addresses;
    try {
      addresses = InetAddress.getAllByName(server.host());
    } catch (UnknownHostException e) {
      throw new IOException("unknown host name", e);
    }
    for (int index = 0; index < addresses.length - 1; index++) {
      try {
        return open(new InetSocketAddress(addresses[index], server.port()), server, protection);
      } catch (IOException ignored) {
        // The next address may be the one that listens; the last one's failure is told.
      }
    }
    return open(
        new InetSocketAddress(addresses[addresses.length - 1], server.port()), server, protection);
  }

  private static MemberClient open(
      InetSocketAddress address, MemberAddress server, SecurityContext protection)
      throws IOException {
    Socket socket = connect(address);
    try {
      return withLayers(socket, server.host(), protection);
    } catch (IOException e) {
      socket.close();
      if (protection.security().allowPlain()) {
        Socket plain = connect(address);
        return new MemberClient(plain, plain.getInputStream(), plain.getOutputStream());
      }
      throw TlsFailure.reason(e).map(reason -> new IOException(reason, e)).orElse(e);
    }
  }

  private static Socket connect(InetSocketAddress address) throws IOException {
    Socket socket = new Socket();
    try {
      socket.connect(address, CONNECT_MS);
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /** The same layers as around a link, the outermost first. */
  private static MemberClient withLayers(Socket connected, String host, SecurityContext protection)
      throws IOException {
    Optional<Tls> tls = protection.tls();
    Socket socket = tls.isPresent() ? tls.get().dial(connected, host) : connected;
    InputStream in = socket.getInputStream();
    OutputStream out = socket.getOutputStream();
    if (protection.secrets().isEmpty()) {
      return new MemberClient(socket, in, out);
    }
    socket.setSoTimeout(CONNECT_MS);
    SealedStreams sealed = SealedStreams.dial(in, out, protection.secrets());
    return new MemberClient(socket, sealed.in(), sealed.out());
  }

  /**
   * Sends a request and waits for the reply.
   *
   * @param timeoutMs how long the server may take
   */
  public Response ask(Request request, int timeoutMs) throws IOException {
    send(RequestWriter.toJson(request, OptionalInt.of(timeoutMs)));
    try {
      return parser.parse(request, reply(timeoutMs + MARGIN_MS));
    } catch (MalformedException e) {
      throw new IOException("it answers otherwise than raled does: " + e.getMessage(), e);
    } catch (SocketTimeoutException e) {
      throw new IOException("it did not answer in time", e);
    }
  }

  /**
   * Logs in. A refusal is no error: the server may need no login, or be of a release without users.
   *
   * @param timeoutMs how long the server may take
   */
  public void login(AccessRequest.Login login, int timeoutMs) throws IOException {
    send(RequestWriter.toJson(login, OptionalInt.of(timeoutMs)));
    reply(timeoutMs);
  }

  private void send(byte[] request) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    line.write(request);
    line.write('\n');
    out.write(line.toByteArray());
  }

  private byte[] reply(int timeoutMs) throws IOException {
    long end = System.nanoTime() + timeoutMs * 1_000_000L;
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    byte[] piece = new byte[8 << 10];
    while (line.size() < MAX_REPLY_BYTES) {
      long leftMs = (end - System.nanoTime()) / 1_000_000;
      if (leftMs <= 0) {
        throw new SocketTimeoutException();
      }
      socket.setSoTimeout((int) leftMs);
      int count = in.read(piece);
      if (count < 0) {
        throw new IOException("it closed the connection without an answer");
      }
      // The server speaks only when asked, so nothing follows the line.
      boolean ended = count > 0 && piece[count - 1] == '\n';
      line.write(piece, 0, ended ? count - 1 : count);
      if (ended) {
        return line.toByteArray();
      }
    }
    throw new IOException("its answer is longer than " + MAX_REPLY_BYTES + " bytes");
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
