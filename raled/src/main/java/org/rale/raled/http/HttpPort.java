package org.rale.raled.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.stream.ChunkedWriteHandler;
import io.netty.handler.timeout.WriteTimeoutHandler;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rale.raled.io.GuardedLoop;
import org.rale.raled.session.ClientSession;

/** Serves the connections of {@code http_port}, once they are accepted. */
public final class HttpPort {
  private static final int MAX_FIRST_LINE = 4 << 10;
  private static final int MAX_HEADERS = 16 << 10;
  private static final int MAX_PIECE = 64 << 10;

  /** A connection is closed if its client reads nothing of a response for this long. */
  private static final int WRITE_TIMEOUT_S = 30;

  /** Serves the connections of one version of HTTP. */
  public interface Protocol {
    /**
     * Called on the connection's event loop, with a pipeline that is empty behind the caller.
     *
     * @param received the input so far
     */
    void accept(Channel connection, ByteBuf received);
  }

  /**
   * The answer to a request that is too long.
   *
   * @param maxBytes the longest body
   * @param json builds the body, so that the start loads no JSON library
   */
  public record BodyLimit(int maxBytes, HttpResponseStatus status, Supplier<String> json) {}

  final Function<String, @Nullable Route> routes;
  final Predicate<String> isOwnName;
  private final BodyLimit limit;
  private final Protocol http2;

  private final ChannelGroup connections =
      new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);

  /**
   * Creates a port that answers under any host name. Its routes must neither show nor change data.
   */
  public HttpPort(Function<String, @Nullable Route> routes, BodyLimit limit, Protocol http2) {
    this(routes, _ -> true, limit, http2);
  }

  /**
   * @param routes returns the route of a path, or null
   * @param isOwnName whether browsers may use a host name, given in lower case and without a final
   *     dot
   */
  public HttpPort(
      Function<String, @Nullable Route> routes,
      Predicate<String> isOwnName,
      BodyLimit limit,
      Protocol http2) {
    this.isOwnName = isOwnName;
    this.routes = routes;
    this.limit = limit;
    this.http2 = http2;
  }

  /** Serves a connection. Called on its event loop, with an empty pipeline. */
  public void accept(Channel connection) {
    connection
        .pipeline()
        .addLast(new FirstRequest(this::http1, http2, connection.alloc().buffer()));
  }

  private void http1(Channel connection, ByteBuf received) {
    connections.add(connection);
    PartialRequest first = new PartialRequest(ClientSession.of(connection).requestMemory());
    connection
        .pipeline()
        .addLast(
            first,
            new WriteTimeoutHandler(WRITE_TIMEOUT_S),
            new ChunkedWriteHandler(),
            new HttpServerCodec(
                new HttpDecoderConfig()
                    .setMaxInitialLineLength(MAX_FIRST_LINE)
                    .setMaxHeaderSize(MAX_HEADERS)
                    .setMaxChunkSize(MAX_PIECE),
                HttpConnection.MAX_WAITING + 1),
            new Bodies(limit),
            new HttpConnection(this, first));
    first.channelRead(connection.pipeline().context(first), received);
  }

  /** Closes all connections of HTTP/1.1 at once. */
  public void drop() {
    forEach(HttpConnection::drop);
    connections.close();
  }

  /**
   * Closes each connection of HTTP/1.1 once it has its answer. Waits up to {@code timeoutMs} for
   * that, then closes them all.
   */
  public void stop(long timeoutMs) {
    forEach(HttpConnection::stop);
    if (!connections.newCloseFuture().awaitUninterruptibly(timeoutMs, TimeUnit.MILLISECONDS)) {
      drop();
    }
  }

  private void forEach(BiConsumer<HttpConnection, ChannelHandlerContext> action) {
    for (Channel connection : connections) {
      new GuardedLoop(connection.eventLoop())
          .execute(() -> {
            ChannelHandlerContext ctx = connection.pipeline().context(HttpConnection.class);
            if (ctx != null) {
              action.accept((HttpConnection) ctx.handler(), ctx);
            }
          });
    }
  }

  /** Puts the pieces of a request together, and refuses one that is too long. */
  private static final class Bodies extends HttpObjectAggregator {
    private final BodyLimit limit;

    Bodies(BodyLimit limit) {
      super(limit.maxBytes());
      this.limit = limit;
    }

    @Override
    protected void handleOversizedMessage(ChannelHandlerContext ctx, HttpMessage oversized) {
      HttpConnection.refuseUnread(ctx, limit.status(), limit.json().get());
    }
  }
}
