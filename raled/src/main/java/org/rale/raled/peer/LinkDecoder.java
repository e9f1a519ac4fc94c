package org.rale.raled.peer;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.Arrays;
import org.rale.bytes.MalformedException;
import org.rale.wire.HandshakeCodec;
import org.rale.wire.LinkCodec;
import org.rale.wire.VersionException;

/**
 * Decodes the bytes of a link: first one {@link org.rale.wire.Handshake}, then {@link
 * org.rale.wire.PeerMessage}s. Messages may also precede the answer to a Hello. An accepted
 * connection gets here only if it begins with a handshake.
 *
 * <p>The buffer grows with the bytes that have arrived, never with the length that a frame
 * announces (S-17). Malformed input is reported once, as an exception in the pipeline, and nothing
 * after it is decoded.
 */
final class LinkDecoder extends ChannelInboundHandlerAdapter {
  private static final int INITIAL_BYTES = 16 << 10;

  /** A buffer that a long message has made larger than this is released when it is empty. */
  private static final int MAX_IDLE_BYTES = 256 << 10;

  private byte[] buffer = new byte[INITIAL_BYTES];
  private int start;
  private int end;

  /** The length of the message at {@link #start}, as far as it is known. */
  private int needed;

  private boolean handshakeDone;
  private boolean malformed;

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    try {
      if (!malformed) {
        append(bytes);
      }
    } finally {
      bytes.release();
    }
    try {
      while (!malformed && decodeNext(ctx)) {
        // Each pass decodes one message.
      }
    } catch (MalformedException | VersionException e) {
      malformed = true;
      ctx.fireExceptionCaught(e);
    }
    if (start == end) {
      releaseBuffer();
    }
  }

  private boolean decodeNext(ChannelHandlerContext ctx)
      throws MalformedException, VersionException {
    int available = end - start;
    boolean isFrame = handshakeDone || (available > 0 && buffer[start] == 0);
    needed =
        isFrame
            ? LinkCodec.wanted(buffer, start, available)
            : HandshakeCodec.wanted(buffer, start, available);
    if (available < needed) {
      return false;
    }
    Object message;
    if (isFrame) {
      message = LinkCodec.decode(buffer, start, needed);
    } else {
      message = HandshakeCodec.decode(buffer, start, needed);
      handshakeDone = true;
    }
    start += needed;
    ctx.fireChannelRead(message);
    return true;
  }

  private void append(ByteBuf bytes) {
    int added = bytes.readableBytes();
    if (buffer.length - end < added) {
      int unread = end - start;
      int capacity =
          unread + added <= buffer.length
              ? buffer.length
              : Math.max(unread + added, Math.min(buffer.length * 2, needed + MAX_IDLE_BYTES));
      byte[] next = capacity == buffer.length ? buffer : new byte[capacity];
      System.arraycopy(buffer, start, next, 0, unread);
      buffer = next;
      start = 0;
      end = unread;
    }
    bytes.readBytes(buffer, end, added);
    end += added;
  }

  private void releaseBuffer() {
    start = 0;
    end = 0;
    if (buffer.length > MAX_IDLE_BYTES) {
      buffer = Arrays.copyOf(buffer, INITIAL_BYTES);
    }
  }
}
