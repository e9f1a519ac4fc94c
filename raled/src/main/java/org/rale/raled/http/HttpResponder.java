package org.rale.raled.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.Pieces;
import org.rale.raled.auth.Caller;
import org.rale.raled.session.ClientSession;

/**
 * Writes the response to one HTTP request, and counts it in the session's memory until the client
 * has read it. Confined to the connection's event loop.
 */
public final class HttpResponder {
  public static final String JSON = "application/json";
  public static final String TEXT = "text/plain; charset=utf-8";

  /** Is notified of the client's state while a response is in progress. */
  public interface Listener {
    /** The client reads again, after {@link #isWritable} was false. */
    void writable();

    /** The client has closed the connection. */
    void closed();
  }

  private final ChannelHandlerContext ctx;
  private final ClientSession session;
  private final boolean chunked;
  private final boolean toPatroni;
  private final Runnable done;
  private Caller caller;
  private @Nullable Listener listener;
  private boolean keepAlive;
  private boolean begun;

  /**
   * @param done called when the response is complete and the connection takes another request
   */
  HttpResponder(ChannelHandlerContext ctx, HttpRequest request, Runnable done) {
    this.ctx = ctx;
    this.session = ClientSession.of(ctx.channel());
    this.caller = session.authenticator().caller();
    this.chunked = request.protocolVersion().equals(HttpVersion.HTTP_1_1);
    this.keepAlive = HttpUtil.isKeepAlive(request);
    this.toPatroni =
        request.headers().get(HttpHeaderNames.USER_AGENT, "").startsWith(Unavailable.PATRONI);
    this.done = done;
  }

  public void listen(Listener newListener) {
    listener = newListener;
  }

  @Nullable Listener listener() {
    return listener;
  }

  public ClientSession session() {
    return session;
  }

  /** The sender of the request, once {@link HttpGate} has checked its credentials. */
  public Caller caller() {
    return caller;
  }

  void setCaller(Caller proved) {
    caller = proved;
  }

  /** Whether the client keeps up with what is written. */
  public boolean isWritable() {
    return ctx.channel().isWritable();
  }

  /** Whether a part of the response was written. */
  public boolean hasBegun() {
    return begun;
  }

  /** Sends the whole response. */
  public void whole(HttpResponseStatus status, String type, String body) {
    whole(status, contentType(type), body);
  }

  /**
   * Sends the whole response.
   *
   * @param headers the content type among them
   */
  public void whole(HttpResponseStatus status, HttpHeaders headers, String body) {
    whole(status, headers, Unpooled.wrappedBuffer(body.getBytes(StandardCharsets.UTF_8)));
  }

  /**
   * Sends the whole response.
   *
   * @param body released here
   */
  public void whole(HttpResponseStatus status, String type, ByteBuf body) {
    whole(status, contentType(type), body);
  }

  private void whole(HttpResponseStatus status, HttpHeaders headers, ByteBuf body) {
    int length = body.readableBytes();
    if (hold(length)) {
      finish(
          head(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, body), headers, length),
          length,
          keepAlive);
    } else {
      body.release();
    }
  }

  /** Sends a whole response in JSON of this length, and renders it as the client reads. */
  public void whole(Pieces json, long length) {
    if (length <= Pieces.DATA_BYTES) {
      whole(HttpResponseStatus.OK, JSON, Unpooled.wrappedBuffer(json.toByteArray()));
    } else if (hold(length)) {
      HttpResponse response = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
      setKeepAlive(response, keepAlive);
      ctx.write(head(response, contentType(JSON), length));
      ctx.write(new PiecesInput(json));
      finish(LastHttpContent.EMPTY_LAST_CONTENT, length, keepAlive);
    }
  }

  private boolean hold(long bytes) {
    boolean held = session.holdReply(bytes);
    if (!held) {
      unavailable(Unavailable.MAYBE_DONE, Unavailable.json(ClientSession.NO_ROOM_FOR_REPLY));
    }
    return held;
  }

  /** Returns a short response that belongs to no request. */
  public static FullHttpResponse response(HttpResponseStatus status, String type, String text) {
    ByteBuf body = Unpooled.wrappedBuffer(text.getBytes(StandardCharsets.UTF_8));
    FullHttpResponse response = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, body);
    head(response, contentType(type), body.readableBytes());
    return response;
  }

  private static HttpHeaders contentType(String type) {
    return new DefaultHttpHeaders().set(HttpHeaderNames.CONTENT_TYPE, type);
  }

  private static HttpResponse head(HttpResponse response, HttpHeaders headers, long length) {
    response.headers().setAll(headers);
    HttpUtil.setContentLength(response, length);
    return response;
  }

  /**
   * Answers that this node can't serve the request, and ends the connection, so that a load
   * balancer can choose another node. See {@link Unavailable#response} for the parameters.
   */
  public void unavailable(HttpResponseStatus status, String json) {
    finish(Unavailable.response(status, json, toPatroni), 0, /* stay= */ false);
  }

  /** Makes this the last response of its connection, and tells the client so if it still can. */
  void last() {
    keepAlive = false;
  }

  /**
   * Sends the next line of a stream. Some clients parse each HTTP chunk by itself, so a line is one
   * chunk, however many pieces it has.
   *
   * @param length of the line, without its end
   */
  public void line(HttpResponseStatus status, Pieces json, long length) {
    beginStream(status);
    Pieces framed =
        Pieces.concat(
            List.of(
                ascii(chunked ? Long.toHexString(length + 1) + "\r\n" : ""),
                json,
                ascii(chunked ? "\n\r\n" : "\n")));
    session.replyMemory().add(length);
    send(
        new PiecesInput(length <= Pieces.DATA_BYTES ? Pieces.of(framed.toByteArray()) : framed),
        length);
  }

  private static Pieces ascii(String text) {
    return Pieces.of(text.getBytes(StandardCharsets.US_ASCII));
  }

  private void beginStream(HttpResponseStatus status) {
    if (begun) {
      return;
    }
    begun = true;
    HttpResponse response =
        new DefaultHttpResponse(HttpVersion.HTTP_1_1, status, contentType(JSON));
    HttpUtil.setTransferEncodingChunked(response, chunked);
    setKeepAlive(response, keepAlive && chunked);
    ctx.write(response);
  }

  /** Ends a stream. */
  public void end() {
    beginStream(HttpResponseStatus.OK);
    finish(LastHttpContent.EMPTY_LAST_CONTENT, 0, keepAlive && chunked);
  }

  /** Closes the connection without a response. Clients may then repeat the request. */
  public void close() {
    ctx.close();
  }

  private void finish(Object last, long heldBytes, boolean stay) {
    begun = true;
    if (last instanceof HttpResponse response) {
      setKeepAlive(response, stay);
    }
    // The next request waits for this write, so a client that does not read holds one response.
    ChannelFutureListener next = _ -> done.run();
    send(last, heldBytes).addListener(stay ? next : ChannelFutureListener.CLOSE);
  }

  private ChannelFuture send(Object message, long heldBytes) {
    return ctx.writeAndFlush(message).addListener(_ -> session.replyMemory().add(-heldBytes));
  }

  private static void setKeepAlive(HttpResponse response, boolean stay) {
    if (!stay) {
      response.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    }
  }
}
