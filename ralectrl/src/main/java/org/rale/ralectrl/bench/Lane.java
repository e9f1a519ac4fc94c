package org.rale.ralectrl.bench;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SelectionKey;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.rale.client.connection.ServerAddress;
import org.rale.client.connection.ServerConnection;
import org.rale.client.connection.ServerConnection.Channels;
import org.rale.client.output.Failure;
import org.rale.request.Limits;

/**
 * One connection of the benchmark. It keeps a fixed number of requests in flight.
 *
 * <p>Each reply makes room for the next request. The lane reads all replies that have arrived, and
 * sends the new requests in one write. Once it has begun, only the thread of its {@link Driver}
 * uses it.
 *
 * <p>The channel is non-blocking. A blocking write of many large requests could wait forever,
 * because the server itself waits until its replies are read. A blocking read would wait for a
 * server that hangs.
 */
final class Lane {
  /**
   * Once this many bytes are collected, the lane writes them before it adds more requests. So large
   * values need no large buffers.
   */
  private static final int WRITE_BYTES = 256 << 10;

  private static final int FIRST_READ_BYTES = 8 << 10;
  private static final int READ_BYTES = 256 << 10;

  /** The longest reply: an error, or a value, which may be larger than those of this benchmark. */
  private static final int MAX_REPLY_BYTES = Limits.MAX_VALUE_BYTES + (8 << 10);

  /**
   * The pause before the next attempt if no server could be reached, or if a connection broke
   * before any request succeeded.
   */
  private static final long PAUSE_NANOS = 100_000_000;

  private final Connector connector;
  private final RequestLines lines;
  private final Work work;
  private final BooleanSupplier stop;
  private final BenchReply reply = new BenchReply();

  /**
   * When each request in flight was written. This is a ring buffer that starts at {@code oldest}.
   */
  private final long[] writtenAt;

  private int oldest;
  private int underWay;
  private ByteBuffer in = ByteBuffer.allocateDirect(FIRST_READ_BYTES);

  /** Up to this position the input has no line end. */
  private int searchedTo;

  /** When the server last replied, or when a request was sent with no other in flight. */
  private long heardAt;

  /** Whether any request on this connection succeeded. */
  private boolean served;

  private boolean done;
  private int server;
  private @Nullable Driver driver;
  private @Nullable Channels channels;
  private @Nullable SelectionKey key;

  /** Whether a new connection is being opened. */
  private boolean opening;

  /** When the pause before the next attempt began. */
  private long pausedAt;

  private long pauseNanos;

  /**
   * @param connector opens the first connection, and another one whenever one breaks. Its timeout
   *     is also how long a server may be silent while requests are in flight
   * @param outstanding how many requests are in flight
   * @param stop once this returns true, the lane sends no more requests, but waits for the replies
   *     to the earlier ones
   */
  Lane(Connector connector, int outstanding, RequestLines lines, Work work, BooleanSupplier stop) {
    this.connector = connector;
    this.writtenAt = new long[outstanding];
    this.lines = lines;
    this.work = work;
    this.stop = stop;
  }

  /** Returns the server that the lane is connected to, or was connected to last. */
  ServerAddress server() {
    return connector.servers().get(server);
  }

  /** Connects to the first server that can be reached. */
  void connect() throws Failure {
    Connector.Connected open = connector.from(0);
    channels = open.channels();
    server = open.server();
  }

  /** Starts to send requests. The lane must be connected. */
  void begin(Driver thread) {
    driver = thread;
    Channels first = channels;
    if (first == null) {
      throw new IllegalStateException("a lane begins with a connection");
    }
    take(new Connector.Connected(first, server));
  }

  /**
   * Returns whether the lane has ended: either the work is done, or it was stopped and has all
   * replies.
   */
  boolean isDone() {
    return done;
  }

  /** Takes over a new connection. */
  void take(Connector.Connected open) {
    opening = false;
    channels = open.channels();
    server = open.server();
    heardAt = System.nanoTime();
    served = false;
    try {
      key = driver().register(this, open.channels().channel());
      advance(open.channels().data());
    } catch (IOException e) {
      lost(ServerConnection.reason(e));
    }
  }

  /** Handles that no server could be reached. */
  void notOpened(Failure e) {
    opening = false;
    boolean last = !work.outlastsOutage();
    if (last || stop.getAsBoolean()) {
      disconnect(e.text());
    }
    if (last) {
      done = true;
    } else {
      pause(PAUSE_NANOS);
    }
  }

  /** Reads and writes after the selector has reported that the channel is ready. */
  void ready() {
    Channels open = channels;
    if (open == null || done) {
      return;
    }
    try {
      boolean full = true;
      while (full) {
        full = read(open.data());
      }
      advance(open.data());
    } catch (IOException e) {
      lost(ServerConnection.reason(e));
    }
  }

  /** Checks what the selector does not report: a silent server, and a pause that is over. */
  void check(long now) {
    if (done || opening) {
      return;
    }
    if (channels == null) {
      // First see whether there are requests left: otherwise no new connection is needed.
      addRequests();
      if (!done && now - pausedAt >= pauseNanos) {
        opening = true;
        driver().open(this, connector, server + 1);
      }
    } else if (now - heardAt > connector.timeout().toNanos()) {
      lost("no reply within " + connector.timeout().toMillis() + " ms");
    }
  }

  void close() {
    Channels open = channels;
    channels = null;
    key = null;
    if (open != null) {
      try {
        open.data().close();
      } catch (IOException _) {
        // The channel is not used any more.
      }
    }
  }

  private Driver driver() {
    Driver thread = driver;
    if (thread == null) {
      throw new IllegalStateException("the lane has not begun");
    }
    return thread;
  }

  private void lost(String why) {
    disconnect(why);
    pause(served ? 0 : PAUSE_NANOS);
    check(System.nanoTime());
  }

  private void pause(long nanos) {
    pausedAt = System.nanoTime();
    pauseNanos = nanos;
  }

  /** Closes the connection, and counts the requests in flight as lost. */
  private void disconnect(String why) {
    int lost = underWay;
    underWay = 0;
    lines.buffer().clear();
    in.clear();
    searchedTo = 0;
    close();
    if (lost > 0) {
      work.lost(lost, server() + ": " + why);
    }
  }

  /** Adds requests and writes them, as long as there is room for both. */
  private void advance(ByteChannel open) throws IOException {
    boolean more = true;
    while (more) {
      boolean room = addRequests();
      more = write(open) && room;
    }
    if (done) {
      close();
    }
  }

  /** Adds requests to the buffer. Returns whether more may be added later. */
  private boolean addRequests() {
    long now = System.nanoTime();
    boolean more = !stop.getAsBoolean();
    while (more && underWay < writtenAt.length && lines.buffer().position() < WRITE_BYTES) {
      more = work.next(lines);
      if (more) {
        if (underWay == 0) {
          heardAt = now;
        }
        writtenAt[(oldest + underWay) % writtenAt.length] = now;
        underWay++;
      }
    }
    done = !more && underWay == 0;
    return more && underWay < writtenAt.length;
  }

  /** Writes the buffer. Returns whether all of it could be written. */
  private boolean write(ByteChannel open) throws IOException {
    ByteBuffer out = lines.buffer();
    if (out.position() > 0) {
      open.write(out.flip());
      out.compact();
    }
    boolean left = out.position() > 0;
    int interest = left ? SelectionKey.OP_READ | SelectionKey.OP_WRITE : SelectionKey.OP_READ;
    SelectionKey registered = key;
    if (registered != null && registered.interestOps() != interest) {
      registered.interestOps(interest);
    }
    return !left;
  }

  /** Reads once. Returns whether that filled the buffer, so that there may be more. */
  private boolean read(ByteChannel open) throws IOException {
    int count = open.read(in);
    if (count < 0) {
      throw new IOException("the server closed the connection");
    }
    if (count == 0) {
      return false;
    }
    boolean full = !in.hasRemaining();
    heardAt = System.nanoTime();
    int start = 0;
    for (int index = searchedTo; index < in.position(); index++) {
      if (in.get(index) == '\n') {
        replied(start, index);
        start = index + 1;
      }
    }
    in.flip().position(start).compact();
    searchedTo = in.position();
    if (!in.hasRemaining() || (count == in.capacity() && count < READ_BYTES)) {
      grow();
    }
    return full;
  }

  private void grow() throws IOException {
    if (in.capacity() > MAX_REPLY_BYTES) {
      throw new IOException("a reply has more than " + MAX_REPLY_BYTES + " bytes");
    }
    in = ByteBuffer.allocateDirect(2 * in.capacity()).put(in.flip());
  }

  private void replied(int from, int to) throws IOException {
    if (underWay == 0) {
      throw new IOException("unexpected reply: " + reply.at(in, from, to).text());
    }
    long written = writtenAt[oldest];
    oldest = (oldest + 1) % writtenAt.length;
    underWay--;
    reply.at(in, from, to);
    served |= reply.isOk();
    work.replied(reply, heardAt - written);
  }
}
