package org.rale.pg.health;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/**
 * Serves one HTTP request on each connection, on one thread that never waits for a client. The
 * JDK's server occupies a thread for each unfinished request, so a few slow clients could make a
 * load balancer drop the primary.
 */
final class Listener implements AutoCloseable {
  /** A further connection displaces the oldest. */
  static final int MAX_CONNECTIONS = 128;

  static final int MAX_REQUEST_BYTES = 8192;

  /** Fewer than {@link #MAX_CONNECTIONS}, so that a client is read before it can be displaced. */
  private static final int ACCEPTS_PER_ROUND = 16;

  private static final long RETRY_MS = 100;

  private final Selector selector;
  private final List<ServerSocketChannel> sockets;
  private final Function<String, Reply> handler;
  private final long timeoutMs;
  private final Thread thread = Thread.ofPlatform().name("health").daemon().unstarted(this::serve);
  private final ByteBuffer buffer = ByteBuffer.allocate(MAX_REQUEST_BYTES);

  /** The oldest first. */
  private final SequencedSet<Client> clients = new LinkedHashSet<>();

  private volatile boolean closed;

  private static final class Client {
    final SocketChannel channel;
    final long acceptedAt = System.nanoTime();
    final StringBuilder request = new StringBuilder();

    Client(SocketChannel channel) {
      this.channel = channel;
    }
  }

  /**
   * @param sockets bound sockets, which {@link #close} closes
   * @param timeoutMs how long a client may take to send its request
   * @param handler answers the first line of a request, without blocking
   */
  Listener(List<ServerSocketChannel> sockets, long timeoutMs, Function<String, Reply> handler)
      throws IOException {
    this.sockets = sockets;
    this.timeoutMs = timeoutMs;
    this.handler = handler;
    selector = Selector.open();
    for (ServerSocketChannel socket : sockets) {
      socket.configureBlocking(false).register(selector, SelectionKey.OP_ACCEPT);
    }
    thread.start();
  }

  private void serve() {
    while (!closed) {
      try {
        selector.select(this::ready, expire());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    List.copyOf(clients).forEach(this::drop);
    sockets.forEach(Listener::discard);
    discard(selector);
  }

  /** Drops overdue clients. Returns the milliseconds until the next is due; 0 if there is none. */
  private long expire() {
    while (!clients.isEmpty()) {
      Client oldest = clients.getFirst();
      long left = timeoutMs - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - oldest.acceptedAt);
      if (left > 0) {
        return left;
      }
      drop(oldest);
    }
    return 0;
  }

  private void ready(SelectionKey key) {
    if (key.attachment() instanceof Client client) {
      read(client);
    } else {
      accept((ServerSocketChannel) key.channel());
    }
  }

  private void accept(ServerSocketChannel socket) {
    for (int count = 0; count < ACCEPTS_PER_ROUND; count++) {
      SocketChannel channel;
      try {
        channel = socket.accept();
      } catch (IOException e) {
        // Without a free file descriptor the socket stays ready, and the thread would spin.
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_MS));
        return;
      }
      if (channel == null) {
        return;
      }
      if (clients.size() == MAX_CONNECTIONS) {
        drop(clients.getFirst());
      }
      Client client = new Client(channel);
      clients.add(client);
      try {
        channel.configureBlocking(false).register(selector, SelectionKey.OP_READ, client);
      } catch (IOException e) {
        drop(client);
      }
    }
  }

  private void read(Client client) {
    StringBuilder request = client.request;
    try {
      int count = client.channel.read(buffer.clear().limit(MAX_REQUEST_BYTES - request.length()));
      if (count < 0) {
        drop(client);
        return;
      }
      request.append(new String(buffer.array(), 0, count, StandardCharsets.ISO_8859_1));
      Reply reply;
      if (request.indexOf("\n\r\n") >= 0 || request.indexOf("\n\n") >= 0) {
        reply = handler.apply(request.substring(0, request.indexOf("\n")).strip());
      } else if (request.length() == MAX_REQUEST_BYTES) {
        reply = Reply.error(Reply.Status.TOO_LARGE, "a request has at most 8192 bytes");
      } else {
        return;
      }
      // A reply is far smaller than the smallest send buffer, so one write sends all of it.
      client.channel.write(ByteBuffer.wrap(reply.encode()));
      drop(client);
    } catch (IOException e) {
      drop(client);
    }
  }

  private void drop(Client client) {
    clients.remove(client);
    discard(client.channel);
  }

  static void discard(Closeable resource) {
    try {
      resource.close();
    } catch (IOException e) {
      // Linux releases the descriptor even so.
    }
  }

  /** Returns when the ports are free. */
  @Override
  public void close() {
    closed = true;
    selector.wakeup();
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
