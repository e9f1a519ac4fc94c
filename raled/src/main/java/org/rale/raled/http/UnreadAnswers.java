package org.rale.raled.http;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpContent;
import io.netty.util.ReferenceCountUtil;
import java.nio.channels.ClosedChannelException;
import org.rale.raled.clients.MemoryBudget;

/**
 * Counts what a client has not read yet, and closes its connection if there is no room for more.
 */
final class UnreadAnswers extends ChannelOutboundHandlerAdapter {
  private final MemoryBudget.Share memory;

  UnreadAnswers(MemoryBudget.Share memory) {
    this.memory = memory;
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    int bytes = message instanceof HttpContent part ? part.content().capacity() : 0;
    if (memory.holdOrExceed(memory.held() + bytes)) {
      ctx.write(message, promise.unvoid()).addListener(done -> memory.hold(memory.held() - bytes));
    } else {
      ReferenceCountUtil.release(message);
      ctx.close();
      promise.tryFailure(new ClosedChannelException());
    }
  }
}
