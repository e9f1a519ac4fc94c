package org.rale.raled.text;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.CommandParser;
import org.rale.protocol.Form;
import org.rale.protocol.ParsedLine;
import org.rale.protocol.ReplyRenderer;
import org.rale.raled.io.ChannelTimers;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.io.Linger;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.limits.AnonymousConnections;
import org.rale.raled.limits.ClientLimits;
import org.rale.raled.limits.InFlightLimit;
import org.rale.raled.limits.MemoryBudget;
import org.rale.raled.text.LineBuffer.Found;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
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

  private final RequestHandler requests;
  private final CommandParser parser;
  private final ClientLimits limits;
  private final boolean local;
  private final byte @Nullable [] refusal;
  private final LineBuffer lines;
  private final MemoryBudget budget;
  private final ReplyQueue replies;
  private final InFlightLimit.Part inFlight;
  private final AtomicBoolean drainScheduled = new AtomicBoolean();

  private State state = State.OPEN;
  private boolean started;
  private boolean inputEnded;
  private boolean linger;

  /**
   * Whether lines and replies wait for the next round of the event loop. No more are read until
   * then.
   */
  private boolean yielding;

  /**
   * The last line that was read, if it must wait for earlier ones. Until it begins, no further line
   * is read.
   */
  private @Nullable ParsedLine heldLine;

  private int heldLineBytes;
  private @Nullable ReplyWriter writer;
  private @Nullable ChannelHandlerContext context;

  /**
   * The number of lines taken so far. The next two fields hold what {@link #checkStall} found at
   * its previous run.
   */
  private long linesTaken;

  private long linesAtLastCheck = -1;
  private long writesAtLastCheck;

  /**
   * @param local whether this is the control socket, where STOP is allowed
   * @param refusal null for a client that is served, otherwise the only line that the client gets
   */
  public TextConnection(
      RequestHandler requests,
      CommandParser parser,
      ClientLimits limits,
      MemoryBudget budget,
      InFlightLimit inFlight,
      boolean local,
      byte @Nullable [] refusal) {
    this.requests = requests;
    this.parser = parser;
    this.limits = limits;
    this.budget = budget;
    this.inFlight = inFlight.new Part();
    this.local = local;
    this.refusal = refusal;
    this.lines = new LineBuffer(share());
    this.replies = new ReplyQueue(this::answered, share(), requests::needsLogin);
  }

  private MemoryBudget.Share share() {
    return new MemoryBudget.Share(budget, () -> AnonymousConnections.include(context().channel()));
  }

  /** The error for a client that connects when {@code max} others are served. */
  public static byte[] tooManyConnections(int max, boolean json) {
    Failed failed =
        Failed.of(
            ErrorCode.OVERLOADED,
            "this node has " + max + " connections, and takes no more",
            "close some, or raise max_connections (its log says where open files are the limit)");
    return ReplyRenderer.render(json ? new Form.Json(null, null) : new Form.Text(null), failed);
  }

  /**
   * Stops reading lines, and closes the connection once all lines that were read are answered.
   * Watches are answered at once, so that they don't delay the end. Any thread may call this.
   */
  public static void finish(Channel channel) {
    TextConnection connection = channel.pipeline().get(TextConnection.class);
    if (connection != null && channel.isActive()) {
      channel
          .eventLoop()
          .execute(
              FatalErrors.guarded(
                  () -> {
                    connection.stopReading();
                    connection.replies.endWatches(shuttingDown());
                    connection.drain();
                  }));
    }
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    context = ctx;
    writer = new ReplyWriter(ctx, share());
    if (ctx.channel().isActive()) {
      begin(ctx);
    }
  }

  @Override
  public void channelActive(ChannelHandlerContext ctx) {
    begin(ctx);
    ctx.fireChannelActive();
  }

  private void begin(ChannelHandlerContext ctx) {
    if (started) {
      return;
    }
    started = true;
    if (refusal != null) {
      end(refusal);
      drain();
      return;
    }
    ChannelTimers.schedule(ctx.channel(), ClientLimits.STALL_CHECK_MS, this::checkStall);
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    try {
      if (state == State.OPEN && !lines.append(bytes)) {
        Failed failed =
            Failed.of(
                ErrorCode.OVERLOADED,
                "too many long lines arrive at once, and there is no memory for this one",
                "try again later; the connection is closed");
        end(ReplyRenderer.render(new Form.Text(null), failed));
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
    }
    out.flush(this::drain);
    if (state == State.FINISHING && replies.isEmpty()) {
      end();
    } else if (!inputEnded) {
      // After the end of the input there is nothing to read, and epoll no longer watches the
      // socket.
      context().channel().config().setAutoRead(state != State.OPEN || (!yielding && hasRoom()));
    }
  }

  private boolean hasRoom() {
    return heldLine == null && !replies.isFull() && inFlight.hasRoom() && writer().hasRoom();
  }

  private boolean takeLines() {
    boolean any = startHeldLine();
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
    } else if (line instanceof ParsedLine.Rejected rejected) {
      replies.answer(ReplyRenderer.render(rejected), bytes);
    } else if (line instanceof ParsedLine.Answered answered) {
      replies.answer(ReplyRenderer.render(answered), bytes);
    } else if (line instanceof ParsedLine.Quit) {
      stopReading();
    } else if (Submission.last(line) instanceof ParsedLine.Parsed parsed
        && parsed.request() instanceof Request.Stop
        && !local) {
      replies.answer(ReplyRenderer.render(parsed.form(), stopRefused()), bytes);
    } else {
      heldLine = line;
      heldLineBytes = bytes;
      startHeldLine();
    }
  }

  /** Starts the held line if the requests before it allow that. Returns whether it did. */
  private boolean startHeldLine() {
    ParsedLine line = heldLine;
    if (line instanceof ParsedLine.Parsed parsed) {
      if (!replies.admits(parsed.request())) {
        return false;
      }
      heldLine = null;
      inFlight.begin(parsed.request(), heldLineBytes);
      requests.submit(
          parsed.request(),
          parsed.timeoutMs().orElse(limits.requestTimeoutMs()),
          replies.expect(parsed, heldLineBytes));
      return true;
    }
    if (line == null || !replies.admitsAlone()) {
      return false;
    }
    heldLine = null;
    new Submission(requests, limits.requestTimeoutMs())
        .begin(line, replies.expectAlone(Submission.last(line), heldLineBytes));
    return true;
  }

  private static Failed stopRefused() {
    return Failed.of(
        ErrorCode.FORBIDDEN,
        "STOP is taken over the control socket only",
        "give it on the node's own machine: ralectrl --socket PATH STOP");
  }

  /**
   * Called on any thread when an answer has arrived. One task on the event loop handles all answers
   * that arrive before it runs.
   */
  private void answered(@Nullable Request request, int lineBytes) {
    if (request != null) {
      inFlight.end(request, lineBytes);
    }
    if (drainScheduled.compareAndSet(false, true)) {
      try {
        context()
            .executor()
            .execute(
                FatalErrors.guarded(
                    () -> {
                      drainScheduled.set(false);
                      drain();
                    }));
      } catch (RejectedExecutionException e) {
        // The daemon has stopped, and closed this connection.
        log.debug("an answer came after the end");
      }
    }
  }

  /** Ends the connection with a reply that belongs to no request. */
  private void end(byte[] lastReply) {
    replies.answer(lastReply, 0);
    lines.clear();
    state = State.FINISHING;
    linger = true;
  }

  private void stopReading() {
    if (state != State.OPEN) {
      return;
    }
    state = State.FINISHING;
    refuseHeldLine();
    if (inputEnded && lines.size() > 0) {
      Failed failed =
          Failed.of(
              ErrorCode.BAD_REQUEST,
              "the last line has no line end, and was not carried out",
              "end each request with a line feed");
      replies.answer(ReplyRenderer.render(new Form.Text(null), failed), 0);
    }
    lines.clear();
  }

  /** Answers the held line with an error if the daemon stops before it could begin. */
  private void refuseHeldLine() {
    ParsedLine line = heldLine;
    if (line != null) {
      heldLine = null;
      replies.answer(ReplyRenderer.render(line.form(), shuttingDown()), heldLineBytes);
    }
  }

  private static Failed shuttingDown() {
    return Failed.of(ErrorCode.SHUTTING_DOWN, "this node is shutting down", "ask another node");
  }

  private void end() {
    state = State.ENDED;
    writer().whenWritten(linger && !inputEnded ? Linger::begin : Channel::close);
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    if (ctx.channel().isWritable() && !yielding) {
      // In the loop's next round: a client that reads long replies fast must not hold up the node's
      // turns.
      yielding = true;
      ctx.executor().schedule(FatalErrors.guarded(this::resume), 0, TimeUnit.MILLISECONDS);
    }
    ctx.fireChannelWritabilityChanged();
  }

  private void resume() {
    yielding = false;
    drain();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    // TLS has an end of input of its own, before that of TCP.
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
    ChannelHandlerContext ctx = context();
    // Nothing wakes this connection when other clients free shared room. So take the lines now that
    // waited for it: they have not stalled.
    drain();
    boolean lineWaits = linesTaken == 0 || lines.size() > 0;
    // If the line waits for room, the server causes the delay, not the client.
    boolean lineStalls = lineWaits && hasRoom() && linesTaken == linesAtLastCheck;
    boolean readerStalls =
        writer().hasUnreadReplies() && writer().completedWrites() == writesAtLastCheck;
    if (lineStalls || readerStalls) {
      log.debug("{} is closed: it stands still", ctx.channel());
      ctx.close();
      return;
    }
    linesAtLastCheck = lineWaits ? linesTaken : -1;
    writesAtLastCheck = writer().completedWrites();
    lines.releaseIfEmpty();
    ChannelTimers.schedule(ctx.channel(), ClientLimits.STALL_CHECK_MS, this::checkStall);
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    state = State.ENDED;
    lines.clear();
    replies.clear();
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

  private ChannelHandlerContext context() {
    ChannelHandlerContext ctx = context;
    if (ctx == null) {
      throw new IllegalStateException("the connection is in no pipeline yet");
    }
    return ctx;
  }
}
