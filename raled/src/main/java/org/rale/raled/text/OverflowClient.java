package org.rale.raled.text;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.CommandParser;
import org.rale.protocol.ParsedLine;
import org.rale.raled.io.FatalErrors;
import org.rale.request.Request;

/**
 * Handles a client that connects when all connection slots are taken.
 *
 * <p>An operator must get through even then. So if the client sends exactly one line, and that is
 * STATUS or STOP, it is served. Its login, if it needs one, must be in that line. An agent must get
 * through too (S-29): a client whose first line is RESERVE stays, if the reserve has a slot. Any
 * other client is refused, including one that sends nothing.
 */
public final class OverflowClient extends ChannelInboundHandlerAdapter {
  /** An operator's tool sends its request at once. */
  private static final int LINE_TIMEOUT_MS = 1_000;

  /** More than either request needs, with a login in it. */
  private static final int MAX_LINE_BYTES = 4_096;

  /** Serves or refuses the client. The handler that is added to the pipeline receives the line. */
  public interface Decision {
    void serve(ChannelHandlerContext ctx);

    /** Takes one of the slots that are kept for rale-pg. Returns false if none is free. */
    boolean takeReserve(ChannelHandlerContext ctx);

    /**
     * @param json whether the first byte begins a JSON request
     */
    void refuse(ChannelHandlerContext ctx, boolean json);
  }

  private final CommandParser parser;
  private final Decision decision;
  private final ByteBuf received = Unpooled.buffer(0, Integer.MAX_VALUE);
  private boolean decided;

  public OverflowClient(CommandParser parser, Decision decision) {
    this.parser = parser;
    this.decision = decision;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    ctx.executor()
        .schedule(
            FatalErrors.guarded(() -> decide(ctx, -1)), LINE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    received.writeBytes(bytes);
    bytes.release();
    int end = received.indexOf(0, received.writerIndex(), (byte) '\n');
    if (end >= 0 || received.writerIndex() > MAX_LINE_BYTES) {
      decide(ctx, end);
    }
  }

  /**
   * @param end the end of the first line, or -1 if it is not complete
   */
  private void decide(ChannelHandlerContext ctx, int end) {
    if (decided || !ctx.channel().isActive()) {
      return;
    }
    decided = true;
    ParsedLine first =
        end >= 0 && end <= MAX_LINE_BYTES
            ? TextConnection.withoutLogin(parser.parse(ByteBufUtil.getBytes(received, 0, end)))
            : null;
    if (first instanceof ParsedLine.Reserve && decision.takeReserve(ctx)) {
      decision.serve(ctx);
      ctx.fireChannelRead(received.copy());
    } else if (isOperatorRequest(first, end)) {
      decision.serve(ctx);
      ctx.fireChannelRead(received.copy(0, end + 1));
      TextConnection.finish(ctx.channel());
    } else {
      decision.refuse(ctx, received.isReadable() && received.getByte(0) == '{');
    }
    ctx.pipeline().remove(this);
  }

  private boolean isOperatorRequest(@Nullable ParsedLine first, int end) {
    if (end + 1 < received.writerIndex()) {
      // There may be a change after the STATUS. If it got no reply, the client would have to assume
      // that it may have been made.
      return false;
    }
    return first instanceof ParsedLine.Parsed parsed
        && (parsed.request() instanceof Request.Status || parsed.request() instanceof Request.Stop);
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      decide(ctx, -1);
    }
    ctx.fireUserEventTriggered(event);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    FatalErrors.endConnection(ctx, cause);
  }
}
