package org.rale.raled.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.stream.ChunkedInput;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.Pieces;

/** Lets Netty fetch the pieces of a body whenever the client has read the earlier ones. */
final class PiecesInput implements ChunkedInput<ByteBuf> {
  private final Pieces pieces;
  private byte @Nullable [] next;

  PiecesInput(Pieces pieces) {
    this.pieces = pieces;
    this.next = pieces.next();
  }

  @Override
  public @Nullable ByteBuf readChunk(ByteBufAllocator allocator) {
    byte[] piece = next;
    next = pieces.next();
    return piece == null ? null : Unpooled.wrappedBuffer(piece);
  }

  @Override
  @Deprecated
  @SuppressWarnings("InlineMeSuggester") // The interface is Netty's.
  public @Nullable ByteBuf readChunk(ChannelHandlerContext ctx) {
    return readChunk(ctx.alloc());
  }

  @Override
  public boolean isEndOfInput() {
    return next == null;
  }

  @Override
  public long length() {
    return -1;
  }

  @Override
  public long progress() {
    return 0;
  }

  @Override
  public void close() {
    next = null;
  }
}
