package org.rale.raled.http;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.CodecException;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.timeout.TimeoutException;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.io.Linger;
import org.rale.raled.session.ClientSession;

/** Answers the requests of one connection, one after the other. */
final class HttpConnection extends SimpleChannelInboundHandler<FullHttpRequest> {
  /**
   * The most requests that a client may send ahead of the answers. Once there is one, no more are
   * read, but one read may bring many.
   */
  static final int MAX_WAITING = 1_000;

  /** gRPC's code, which etcd's JSON errors carry. */
  private static final int RESOURCE_EXHAUSTED = 8;

  /** Patroni prints this reply, and then waits. */
  private static final String NO_V2 =
      "Not Found: raled serves etcd's v3 API, but not v2. Configure the client for v3; in Patroni's"
          + " file, rename the section etcd to etcd3.\n";

  private final HttpPort port;
  private final PartialRequest partial;
  private final Deque<FullHttpRequest> waiting = new ArrayDeque<>();
  private @Nullable HttpResponder current;
  private boolean busy;
  private boolean stopping;

  /**
   * @param partial sees the input before this handler
   */
  HttpConnection(HttpPort port, PartialRequest partial) {
    this.port = port;
    this.partial = partial;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext ctx, FullHttpRequest request) {
    partial.completed();
    if (!busy) {
      serve(ctx, request);
    } else if (waiting.size() < MAX_WAITING) {
      waiting.add(request.retain());
      ctx.channel().config().setAutoRead(false);
    } else {
      ctx.close();
    }
  }

  private void serve(ChannelHandlerContext ctx, FullHttpRequest request) {
    busy = true;
    HttpResponder answer = new HttpResponder(ctx, request, () -> next(ctx));
    current = answer;
    if (request.decoderResult().isFailure()) {
      answer.whole(HttpResponseStatus.BAD_REQUEST, HttpResponder.TEXT, "Bad Request\n");
      ctx.close();
      return;
    }
    if (CrossSite.asksOtherHost(request, port.isOwnName)) {
      answer.whole(HttpResponseStatus.FORBIDDEN, HttpResponder.TEXT, CrossSite.OTHER_HOST);
      return;
    }
    if (CrossSite.changes(request)) {
      answer.whole(HttpResponseStatus.FORBIDDEN, HttpResponder.TEXT, CrossSite.REFUSAL);
      return;
    }
    String uri = request.uri();
    int query = uri.indexOf('?');
    Route route = port.routes.apply(query < 0 ? uri : uri.substring(0, query));
    if (route == null) {
      answer.whole(
          HttpResponseStatus.NOT_FOUND,
          HttpResponder.TEXT,
          uri.startsWith("/v2/") ? NO_V2 : "Not Found\n");
    } else if (!route.takes(request.method())) {
      answer.whole(
          HttpResponseStatus.METHOD_NOT_ALLOWED, HttpResponder.TEXT, "Method Not Allowed\n");
    } else {
      route.endpoint().serve(request, answer);
    }
  }

  private void next(ChannelHandlerContext ctx) {
    current = null;
    if (stopping || !ctx.channel().isActive()) {
      ctx.close();
      return;
    }
    busy = false;
    if (waiting.isEmpty()) {
      partial.answered();
      ctx.channel().config().setAutoRead(true);
      return;
    }

    busy = true;
    ClientSession.of(ctx.channel()).loop().executeNextRound(() -> serveWaiting(ctx));
  }

  private void serveWaiting(ChannelHandlerContext ctx) {
    FullHttpRequest request = waiting.poll();
    if (request != null) {
      try {
        serve(ctx, request);
      } catch (RuntimeException e) {
        exceptionCaught(ctx, e);
      } finally {
        request.release();
      }
    }
  }

  private HttpResponder.@Nullable Listener listener() {
    HttpResponder answer = current;
    return answer == null ? null : answer.listener();
  }

  /** Closes the connection, after the answer that is under way. */
  void stop(ChannelHandlerContext ctx) {
    stopping = true;
    if (current != null) {
      current.last();
    } else if (!busy) {
      ctx.close();
    }
  }

  /** Closes the connection at once. A request that is under way gets an error first. */
  void drop(ChannelHandlerContext ctx) {
    HttpResponder answer = current;
    if (answer != null && !answer.hasBegun()) {
      answer.unavailable(Unavailable.MAYBE_DONE, Unavailable.json("etcdserver: server stopped"));
    }
    ctx.close();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (!event.equals(PartialRequest.NO_MEMORY)) {
      ctx.fireUserEventTriggered(event);
    } else if (busy) {
      stop(ctx);
    } else {
      refuseUnread(
          ctx,
          HttpResponseStatus.TOO_MANY_REQUESTS,
          Unavailable.json(RESOURCE_EXHAUSTED, "etcdserver: too many requests"));
    }
  }

  /** Answers a request that the client may still be sending, and closes the connection. */
  static void refuseUnread(ChannelHandlerContext ctx, HttpResponseStatus status, String json) {
    FullHttpResponse response = HttpResponder.response(status, HttpResponder.JSON, json);
    HttpUtil.setKeepAlive(response, false);
    ctx.writeAndFlush(response).addListener(_ -> Linger.begin(ctx.channel()));
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    HttpResponder.Listener listener = listener();
    if (listener != null && ctx.channel().isWritable()) {
      listener.writable();
    }
    ctx.fireChannelWritabilityChanged();
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    HttpResponder.Listener listener = listener();
    current = null;
    if (listener != null) {
      listener.closed();
    }
    waiting.forEach(FullHttpRequest::release);
    waiting.clear();
    ctx.fireChannelInactive();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    if (cause instanceof CodecException || cause instanceof TimeoutException) {
      // The client has gone in the middle of a request, or does not read its answer.
      ctx.close();
    } else {
      FatalErrors.endConnection(ctx, cause);
    }
  }
}
