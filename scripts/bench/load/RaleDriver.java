import java.io.ByteArrayOutputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.ArrayDeque;
import java.util.Queue;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;

/** RALE's own protocol: lines over one connection, answered in their order. */
final class RaleDriver implements Driver {
  private static final int OK = "OK: ".length();

  private final ByteArrayOutputStream lines = new ByteArrayOutputStream();
  private final Queue<Integer> underWay = new ArrayDeque<>();
  private volatile boolean closed;
  private Ended ended;
  private Socket socket;
  private OutputStream out;

  /** Null without TLS. */
  private BatchingSocket records;

  @Override
  public void open(String address, String authority, Operation operation, Ended ended)
      throws Exception {
    this.ended = ended;
    String[] parts = address.split(":");
    int port = Integer.parseInt(parts[1]);
    if (authority.isEmpty()) {
      socket = new Socket(parts[0], port);
    } else {
      records = new BatchingSocket(parts[0], port);
      socket = tls(authority).createSocket(records, parts[0], port, /* autoClose= */ true);
      ((SSLSocket) socket).startHandshake();
    }
    socket.setTcpNoDelay(true);
    out = socket.getOutputStream();
    InputStream in = socket.getInputStream();
    Thread reader = new Thread(() -> read(in), "replies");
    reader.setDaemon(true);
    reader.start();
  }

  @Override
  public void close() throws Exception {
    closed = true;
    socket.close();
  }

  private static SSLSocketFactory tls(String authority) throws Exception {
    KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    trusted.load(null, null);
    try (InputStream in = new FileInputStream(authority)) {
      trusted.setCertificateEntry(
          "authority", CertificateFactory.getInstance("X.509").generateCertificate(in));
    }
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(trusted);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context.getSocketFactory();
  }

  @Override
  public synchronized void start(int slot, Operation operation, byte[] key, byte[] value) {
    switch (operation) {
      case PUT -> {
        add("PUT ");
        lines.writeBytes(key);
        lines.write(' ');
        lines.writeBytes(value);
      }
      case GET -> {
        add("GET ");
        lines.writeBytes(key);
      }
      case LOCAL -> {
        add("GET ");
        lines.writeBytes(key);
        add(" LOCAL");
      }
      default -> throw new IllegalArgumentException("RALE's own protocol has no " + operation);
    }
    lines.write('\n');
    underWay.add(slot);
  }

  private void add(String word) {
    lines.writeBytes(word.getBytes(StandardCharsets.US_ASCII));
  }

  @Override
  public synchronized void flush() throws IOException {
    if (records == null) {
      lines.writeTo(out);
    } else {
      records.inOnePiece(lines, out);
    }
    lines.reset();
  }

  /** Ends what was answered, and sends what that has started in one piece. */
  private void read(InputStream in) {
    byte[] buffer = new byte[BatchingSocket.BUFFER_BYTES];
    int end = 0;
    try {
      while (true) {
        int read = in.read(buffer, end, buffer.length - end);
        if (read < 0) {
          throw new IOException("the node has closed the connection");
        }
        int line = 0;
        for (int at = end; at < end + read; at++) {
          if (buffer[at] == '\n') {
            reply(buffer, line, at);
            line = at + 1;
          }
        }
        end += read - line;
        System.arraycopy(buffer, line, buffer, 0, end);
        if (records == null || !records.hasUnread()) {
          flush();
        }
      }
    } catch (IOException e) {
      if (!closed) {
        e.printStackTrace();
        System.exit(1);
      }
    }
  }

  private void reply(byte[] buffer, int from, int end) {
    int slot;
    synchronized (this) {
      slot = underWay.remove();
    }
    if (buffer[from] == 'O') {
      ended.ended(slot, end - from - OK);
    } else {
      ended.failed(slot, new String(buffer, from, end - from, StandardCharsets.UTF_8));
    }
  }
}
