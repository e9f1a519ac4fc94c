package org.rale.raled.members;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.LineBasedFrameDecoder;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.MalformedException;
import org.rale.protocol.ReplyParser;
import org.rale.protocol.RequestWriter;
import org.rale.raled.io.ChannelTimers;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.security.Layers;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * A client connection to another node, from {@link MemberClient}. It carries one request at a time,
 * as a line of JSON, and is closed by its first failure. Any thread may call the public methods.
 */
public final class MemberConnection implements AutoCloseable {
  private static final int LOGIN_TIMEOUT_MS = 4_000;

  /** How much longer than the request's own timeout the client waits for the reply. */
  private static final int MARGIN_MS = 2_000;

  /** Member lists and statuses are short: a longer reply does not come from raled (S-17). */
  private static final int MAX_REPLY_BYTES = 1 << 20;

  /** The request that awaits its reply. */
  private record Pending(Consumer<byte[]> replied, Consumer<IOException> failed) {}

  private final ReplyParser parser = new ReplyParser();
  private @Nullable Channel channel;
  private @Nullable Response status;
  private @Nullable Pending pending;
  private @Nullable IOException failure;

  MemberConnection() {}

  void addTo(Channel connecting) {
    channel = connecting;
    connecting
        .pipeline()
        .addLast(
            new LineBasedFrameDecoder(
                MAX_REPLY_BYTES, /* stripDelimiter= */ true, /* failFast= */ true),
            new Replies());
  }

  /** A refused login is not an error: the server may need none. */
  void greet(
      Optional<AccessRequest.Login> login,
      int timeoutMs,
      Runnable done,
      Consumer<IOException> failed) {
    if (login.isPresent()) {
      send(
          RequestWriter.toJson(login.get(), OptionalInt.of(LOGIN_TIMEOUT_MS)),
          LOGIN_TIMEOUT_MS,
          new Pending(_ -> greet(Optional.empty(), timeoutMs, done, failed), failed));
    } else {
      ask(
          new Request.Status(),
          timeoutMs,
          reply -> {
            status = reply;
            done.run();
          },
          failed);
    }
  }

  /** The server's reply to STATUS when the connection was opened. It may be a refusal. */
  public Response status() {
    return Objects.requireNonNull(status);
  }

  /**
   * Sends a request. The previous request must have completed.
   *
   * @param timeoutMs how long the server may take
   * @return the reply, or an {@link IOException} whose message describes the server
   */
  public CompletableFuture<Response> ask(Request request, int timeoutMs) {
    CompletableFuture<Response> reply = new CompletableFuture<>();
    channel()
        .eventLoop()
        .execute(() -> ask(request, timeoutMs, reply::complete, reply::completeExceptionally));
    return reply;
  }

  private void ask(
      Request request, int timeoutMs, Consumer<Response> replied, Consumer<IOException> failed) {
    send(
        RequestWriter.toJson(request, OptionalInt.of(timeoutMs)),
        timeoutMs,
        parsing(line -> parser.parse(request, line), replied, failed));
  }

  /** Like {@link #ask(Request, int)}, for a request about users or keys. */
  public CompletableFuture<AccessResponse> ask(AccessRequest request, int timeoutMs) {
    CompletableFuture<AccessResponse> reply = new CompletableFuture<>();
    Pending answered =
        parsing(line -> parser.parse(request, line), reply::complete, reply::completeExceptionally);
    channel()
        .eventLoop()
        .execute(() ->
            send(RequestWriter.toJson(request, OptionalInt.of(timeoutMs)), timeoutMs, answered));
    return reply;
  }

  private interface Parse<R> {
    R from(byte[] line) throws MalformedException;
  }

  private <R> Pending parsing(Parse<R> parse, Consumer<R> replied, Consumer<IOException> failed) {
    return new Pending(
        line -> {
          try {
            replied.accept(parse.from(line));
          } catch (MalformedException e) {
            close();
            failed.accept(
                new IOException("its reply is not in RALE's protocol: " + e.getMessage()));
          }
        },
        failed);
  }

  /** Waits for a result of this package. Must not be called on an event loop. */
  public static <T> T await(CompletableFuture<T> result) throws IOException {
    try {
      return result.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw e;
    }
  }

  private void send(byte[] json, int timeoutMs, Pending request) {
    if (failure != null) {
      request.failed.accept(failure);
      return;
    }
    pending = request;
    Runnable expire =
        () -> {
          if (request.equals(pending)) {
            fail("it did not answer in time", null);
          }
        };
    // The write completes after the handshakes of the layers, which have their own deadlines.
    channel()
        .writeAndFlush(Unpooled.wrappedBuffer(json, new byte[] {'\n'}))
        .addListener(_ -> ChannelTimers.schedule(channel(), timeoutMs + MARGIN_MS, expire));
  }

  private void fail(String message, @Nullable Throwable cause) {
    if (failure == null) {
      IOException first = new IOException(message, cause);
      failure = first;
      close();
      takePending().ifPresent(request -> request.failed.accept(first));
    }
  }

  private Optional<Pending> takePending() {
    Optional<Pending> request = Optional.ofNullable(pending);
    pending = null;
    return request;
  }

  private Channel channel() {
    return Objects.requireNonNull(channel);
  }

  @Override
  public void close() {
    channel().close();
  }

  private final class Replies extends SimpleChannelInboundHandler<ByteBuf> {
    @Override
    protected void channelRead0(ChannelHandlerContext ctx, ByteBuf line) {
      takePending()
          .ifPresentOrElse(
              request -> request.replied.accept(ByteBufUtil.getBytes(line)),
              () -> fail("it sent a reply without a request", null));
    }

    /** A TLS handshake that times out is reported by this event alone. */
    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
      if (event instanceof SslHandshakeCompletionEvent tls && !tls.isSuccess()) {
        Layers.reason(tls.cause()).ifPresent(reason -> fail(reason, tls.cause()));
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      FatalErrors.reportIfError(cause);
      fail(
          cause instanceof TooLongFrameException
              ? "its reply is longer than " + MAX_REPLY_BYTES + " bytes"
              : Layers.reason(cause).orElse(String.valueOf(cause.getMessage())),
          cause);
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
      fail("it closed the connection without an answer", new ClosedChannelException());
    }
  }
}
