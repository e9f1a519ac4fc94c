package org.rale.raled.text;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import java.nio.charset.StandardCharsets;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.CommandParser;
import org.rale.protocol.Form;
import org.rale.protocol.ParsedLine;
import org.rale.protocol.ReplyRenderer;
import org.rale.raled.auth.Authenticator;
import org.rale.raled.auth.Caller;
import org.rale.raled.io.ChannelTimers;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.io.Linger;
import org.rale.raled.limits.ClientLimits;
import org.rale.raled.session.ClientSession;
import org.rale.raled.text.LineBuffer.Found;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the connection of one client. It reads lines as long as there is room for their replies,
 * and otherwise stops reading. No request is refused because of this backpressure.
 *
 * <p>A connection ends in one of these ways:
 *
 * <ul>
 *   <li>The client half-closes it, or sends QUIT. The replies under way are sent, then the
 *       connection is closed.
 *   <li>The daemon stops and calls {@link #finish}. This has the same effect.
 *   <li>A line is too long. The replies before it are sent, then its error, and the connection is
 *       closed slowly ({@link Linger}). The same happens if the first line is that of an HTTP
 *       request.
 * </ul>
 *
 * <p>If the client half-closes in the middle of a line, that line is not carried out, since it may
 * be only a part of what the client meant to send.
 */
public final class TextConnection extends ChannelInboundHandlerAdapter {
  private static final Logger log = LoggerFactory.getLogger(TextConnection.class);

  private enum State {
    /** Lines are read. */
    OPEN,
    /** No more lines are read. Replies under way are still sent. */
    FINISHING,
    /** The last reply was written. Further input is discarded. */
    ENDED
  }

  private static final Form PLAIN = new Form.Text(null);

  private final ClientSession session;
  private final CommandParser parser;
  private final int defaultTimeoutMs;
  private final byte @Nullable [] refusal;
  private final LineBuffer lines;
  private final ReplyQueue replies;

  private State state = State.OPEN;
  private boolean inputEnded;
  private boolean linger;
  private @Nullable ReplyWriter writer;

  /**
   * The number of lines taken so far. The next two fields hold the counts at the previous run of
   * {@link #checkStall}.
   */
  private long linesTaken;

  private long linesAtLastCheck = -1;
  private long writesAtLastCheck;

  /**
   * @param defaultTimeoutMs for requests that name no timeout
   * @param refusal null for a client that is served, otherwise the only line that the client gets
   */
  public TextConnection(
      ClientSession session,
      CommandParser parser,
      int defaultTimeoutMs,
      byte @Nullable [] refusal) {
    this.session = session;
    this.parser = parser;
    this.defaultTimeoutMs = defaultTimeoutMs;
    this.refusal = refusal;
    this.lines = new LineBuffer(session.requestMemory());
    this.replies = new ReplyQueue(session);
  }

  /** The error for a client that connects when {@code max} others are served. */
  public static byte[] tooManyConnections(int max, boolean json) {
    Failed failed =
        Failed.of(
            ErrorCode.OVERLOADED,
            "this node has " + max + " connections, and accepts no more",
            "close some, or raise max_connections (the log says if the limit of open files is"
                + " lower)");
    return refusal(failed, json);
  }

  /** Renders the only line for a client that is not served. */
  public static byte[] refusal(Failed failed, boolean json) {
    return ReplyRenderer.render(json ? new Form.Json(null, null) : PLAIN, failed);
  }

  /**
   * Stops reading lines, and closes the connection once all lines that were read are answered.
   * Watches are answered at once, so that they don't delay the end. Any thread may call this.
   */
  public static void finish(Channel channel) {
    TextConnection connection = channel.pipeline().get(TextConnection.class);
    if (connection != null && channel.isActive()) {
      connection.session.loop().execute(connection::finish);
    }
  }

  private void finish() {
    stopReading();
    session.cancelWaiting(shuttingDown());
    replies.endWatches(shuttingDown());
    drain();
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    writer = new ReplyWriter(ctx, session.replyMemory(), this::drain);
    session.afterReplies(this::drain);
    if (refusal == null) {
      ChannelTimers.schedule(ctx.channel(), ClientLimits.STALL_CHECK_MS, this::checkStall);
    } else {
      end(refusal);
      drain();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    try {
      if (state == State.OPEN && !lines.append(bytes)) {
        Failed failed =
            Failed.of(
                ErrorCode.OVERLOADED,
                "too many long lines are arriving at once, and there is no memory for this one",
                "try again later; the connection is closed");
        end(ReplyRenderer.render(PLAIN, failed));
      }
    } finally {
      bytes.release();
    }
    drain();
  }

  /** Takes lines and writes replies until neither is possible. */
  private void drain() {
    if (state == State.ENDED) {
      return;
    }
    ReplyWriter out = writer();
    boolean moved = true;
    while (moved) {
      moved = takeLines();
      moved |= out.write(replies);
      replies.countLines();
    }
    out.flush();
    if (state == State.FINISHING && replies.isEmpty()) {
      end();
    } else if (!inputEnded) {
      // After the end of the input there is nothing to read, and epoll no longer watches the
      // socket.
      session.channel().config().setAutoRead(state != State.OPEN || hasRoom());
    }
  }

  private boolean hasRoom() {
    return !session.isBacklogged() && !replies.isFull() && writer().hasRoom();
  }

  private boolean takeLines() {
    boolean any = false;
    while (state == State.OPEN && hasRoom()) {
      Found found = lines.next();
      if (found == Found.LINE) {
        linesTaken++;
        take(parser.parse(lines.array(), lines.lineStart(), lines.lineLength()));
      } else if (found == Found.TOO_LONG) {
        end(
            ReplyRenderer.render(
                CommandParser.tooLong(lines.array(), lines.lineStart(), lines.lineLength())));
      } else if (inputEnded) {
        stopReading();
      } else {
        break;
      }
      any = true;
    }
    return any;
  }

  private void take(ParsedLine line) {
    int bytes = lines.lineLength();
    if (linesTaken == 1 && HttpRequestLine.matches(lines.array(), lines.lineStart(), bytes, line)) {
      end(HttpRequestLine.REFUSAL.getBytes(StandardCharsets.US_ASCII));
    } else if (line instanceof ParsedLine.Quit) {
      stopReading();
    } else {
      submit(line, replies.add(line.form(), bytes));
    }
  }

  private void submit(ParsedLine line, ReplyQueue.Entry entry) {
    Caller caller = session.authenticator().caller();
    switch (line) {
      case ParsedLine.Parsed parsed
          when parsed.request() instanceof Request.Stop && !caller.equals(Caller.OWNER) ->
          entry.answer(stopRefused());
      case ParsedLine.Parsed(Request request, _, OptionalInt timeoutMs) ->
          session.submit(
              caller,
              request,
              timeoutMs.orElse(defaultTimeoutMs),
              (Response reply) -> entry.answer(reply));
      case ParsedLine.WithLogin withLogin -> logIn(withLogin, entry);
      case ParsedLine.Access(AccessRequest request, Form form, OptionalInt timeoutMs) ->
          session.submit(
              caller,
              request,
              timeoutMs.orElse(defaultTimeoutMs),
              reply -> entry.answer(ReplyRenderer.render(form, reply)));
      case ParsedLine.Answered answered -> entry.answer(ReplyRenderer.render(answered));
      case ParsedLine.Reserve(ParsedLine.Answered ok) -> {
        session.useReserve();
        entry.answer(ReplyRenderer.render(ok));
      }
      case ParsedLine.Rejected rejected -> entry.answer(ReplyRenderer.render(rejected));
      case ParsedLine.Quit _ -> throw new IllegalStateException("QUIT has no reply");
    }
  }

  private void logIn(ParsedLine.WithLogin line, ReplyQueue.Entry entry) {
    Authenticator authenticator = session.authenticator();
    if (!authenticator.isLoginRequired()) {
      // Where no login is required, a wrong password neither refuses nor delays the request.
      authenticator.logIn(line.login(), _ -> {});
      submit(line.line(), entry);
      return;
    }
    session.submit(
        authenticator.caller(),
        line.login(),
        defaultTimeoutMs,
        reply -> {
          if (reply instanceof AccessResponse.Refused refused) {
            entry.answer(refused.failure());
          } else {
            submit(line.line(), entry);
          }
        });
  }

  static ParsedLine withoutLogin(ParsedLine line) {
    return line instanceof ParsedLine.WithLogin withLogin ? withoutLogin(withLogin.line()) : line;
  }

  private static Failed stopRefused() {
    return Failed.of(
        ErrorCode.FORBIDDEN,
        "STOP is accepted only over the control socket",
        "run it on the node's own machine: ralectrl --socket PATH STOP");
  }

  /** Ends the connection with a reply that belongs to no request. */
  private void end(byte[] lastReply) {
    replies.add(PLAIN, 0).answer(lastReply);
    lines.clear();
    state = State.FINISHING;
    linger = true;
  }

  private void stopReading() {
    if (state != State.OPEN) {
      return;
    }
    state = State.FINISHING;
    if (inputEnded && lines.size() > 0) {
      Failed failed =
          Failed.of(
              ErrorCode.BAD_REQUEST,
              "the last line has no line end, and was not carried out",
              "end each request with a line feed");
      replies.add(PLAIN, 0).answer(failed);
    }
    lines.clear();
  }

  private static Failed shuttingDown() {
    return Failed.of(ErrorCode.SHUTTING_DOWN, "this node is shutting down", "ask another node");
  }

  private void end() {
    state = State.ENDED;
    writer().whenWritten(linger && !inputEnded ? Linger::begin : Channel::close);
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    // TLS signals its own end of input, before TCP does.
    if (event instanceof ChannelInputShutdownEvent || event == SslCloseCompletionEvent.SUCCESS) {
      inputEnded = true;
      if (state == State.ENDED && linger) {
        ctx.close();
      } else {
        drain();
      }
    }
    ctx.fireUserEventTriggered(event);
  }

  /** Closes the connection if it has stalled, see {@link ClientLimits#STALL_CHECK_MS}. */
  private void checkStall() {
    Channel channel = session.channel();
    boolean lineWaits = linesTaken == 0 || lines.size() > 0;
    // If the line waits for room, the server causes the delay, not the client.
    boolean lineStalls = lineWaits && hasRoom() && linesTaken == linesAtLastCheck;
    boolean readerStalls =
        writer().hasUnreadReplies() && writer().completedWrites() == writesAtLastCheck;
    if (lineStalls || readerStalls) {
      log.debug("closing stalled connection {}", channel);
      channel.close();
      return;
    }
    linesAtLastCheck = lineWaits ? linesTaken : -1;
    writesAtLastCheck = writer().completedWrites();
    lines.releaseIfEmpty();
    ChannelTimers.schedule(channel, ClientLimits.STALL_CHECK_MS, this::checkStall);
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    state = State.ENDED;
    lines.clear();
    ctx.fireChannelInactive();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    FatalErrors.endConnection(ctx, cause);
  }

  private ReplyWriter writer() {
    ReplyWriter out = writer;
    if (out == null) {
      throw new IllegalStateException("the connection is in no pipeline yet");
    }
    return out;
  }
}
