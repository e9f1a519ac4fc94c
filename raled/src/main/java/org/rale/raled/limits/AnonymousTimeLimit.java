package org.rale.raled.limits;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the time that the event loops spend on the input of one host's {@link
 * AnonymousConnections}. Beyond it, their connections are closed when they send more than a login
 * needs.
 */
public final class AnonymousTimeLimit {
  private static final Logger log = LoggerFactory.getLogger(AnonymousTimeLimit.class);

  static final int FREE_BYTES = 2 << 10;

  /** Work is charged at this multiple of its duration, so a host gets a tenth of the time. */
  private static final int PRICE = 10;

  private static final long CREDIT_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** One pause of the process must not use up the credit. */
  private static final long MAX_CHARGE_NANOS = CREDIT_NANOS / 3;

  /** Hosts share these by their hash, which bounds the memory. */
  private final AtomicLongArray paidOffAt = new AtomicLongArray(1_021);

  private final LongSupplier clock;
  private final ConnectionFailureLog closed = new ConnectionFailureLog(log);

  public AnonymousTimeLimit(LongSupplier nanoClock) {
    long began = nanoClock.getAsLong();
    this.clock = () -> nanoClock.getAsLong() - began;
  }

  /**
   * Returns the handler for one connection, which goes before the handlers that parse its input.
   */
  public ChannelHandler meter() {
    return new Meter();
  }

  private void charge(int account, long began) {
    long now = clock.getAsLong();
    long charge = Math.min(MAX_CHARGE_NANOS, (now - began) * PRICE);
    paidOffAt.updateAndGet(
        account, at -> Math.min(Math.max(at, now) + charge, now + 2 * CREDIT_NANOS));
  }

  private final class Meter extends ChannelInboundHandlerAdapter {
    private long bytes;

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      if (!AnonymousConnections.include(ctx.channel())) {
        ctx.fireChannelRead(message);
        return;
      }
      ByteBuf input = (ByteBuf) message;
      bytes += input.readableBytes();
      int account =
          Math.floorMod(
              ClientHost.key(ctx.channel().remoteAddress()).hashCode(), paidOffAt.length());
      long began = clock.getAsLong();
      if (bytes > FREE_BYTES && paidOffAt.get(account) - began > CREDIT_NANOS) {
        input.release();
        closed.closing(
            ctx.channel(),
            "its host uses too much CPU time without logging in",
            "let clients log in first");
        ctx.close();
        return;
      }
      ctx.fireChannelRead(input);
      if (AnonymousConnections.include(ctx.channel())) {
        charge(account, began);
      }
    }
  }
}
