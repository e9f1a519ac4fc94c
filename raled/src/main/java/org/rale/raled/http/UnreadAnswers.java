package org.rale.raled.http;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.util.ReferenceCountUtil;
import java.nio.channels.ClosedChannelException;
import org.rale.raled.limits.MemoryBudget;

/**
 * Counts what a client has not read yet. If there is no room for more, a whole answer is replaced
 * by an error, and a stream loses its connection.
 */
final class UnreadAnswers extends ChannelOutboundHandlerAdapter {
  private static final String NO_ROOM =
      Unavailable.json(
          "the node has no room for this answer until clients have read others; a change may have"
              + " been made");

  private final MemoryBudget.Share memory;

  UnreadAnswers(MemoryBudget.Share memory) {
    this.memory = memory;
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    int bytes = message instanceof HttpContent part ? part.content().capacity() : 0;
    if (memory.holdOrExceed(memory.held() + bytes)) {
      ctx.write(message, promise.unvoid()).addListener(done -> memory.hold(memory.held() - bytes));
    } else if (message instanceof FullHttpResponse whole) {
      FullHttpResponse error =
          Unavailable.response(Unavailable.MAYBE_DONE, NO_ROOM, /* toPatroni= */ false);
      HttpUtil.setKeepAlive(error, HttpUtil.isKeepAlive(whole));
      whole.release();
      ctx.write(error, promise);
    } else {
      ReferenceCountUtil.release(message);
      ctx.close();
      promise.tryFailure(new ClosedChannelException());
    }
  }
}
