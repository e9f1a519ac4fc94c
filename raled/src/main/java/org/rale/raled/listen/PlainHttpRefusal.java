package org.rale.raled.listen;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import java.nio.charset.StandardCharsets;
import org.rale.raled.http.HttpResponder;
import org.rale.raled.http.Unavailable;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.io.Linger;

/**
 * Refuses a connection to {@code http_port} that lacks the required TLS.
 *
 * <p>Patroni may still have {@code http://} addresses from an earlier member list, and would keep
 * them after a status 400. It is told that the node is unavailable, and so returns to the addresses
 * of its configuration. It survives any error of its requests for the version and the members, so
 * those get the ordinary refusal, which it logs.
 */
final class PlainHttpRefusal extends ChannelInboundHandlerAdapter {
  static final String MESSAGE = "this port takes TLS only";

  private static final int MAX_INSPECTED_BYTES = 4 << 10;

  private boolean refused;
  private boolean movesPatroni;

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    // The bytes that have arrived are passed on before this task runs.
    ctx.executor().execute(() -> refuse(ctx));
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    if (!refused) {
      int length = Math.min(bytes.readableBytes(), MAX_INSPECTED_BYTES);
      String head = bytes.toString(bytes.readerIndex(), length, StandardCharsets.US_ASCII);
      movesPatroni |=
          head.startsWith("POST ")
              && head.contains(": " + Unavailable.PATRONI)
              && !head.contains("/cluster/member/list ");
    }
    bytes.release();
  }

  private void refuse(ChannelHandlerContext ctx) {
    refused = true;
    FullHttpResponse response =
        movesPatroni
            ? Unavailable.response(
                Unavailable.NOT_DONE, Unavailable.json(MESSAGE), /* toPatroni= */ true)
            : HttpResponder.response(
                HttpResponseStatus.BAD_REQUEST, "text/plain", MESSAGE + ": use https://\n");
    HttpUtil.setKeepAlive(response, false);
    ctx.pipeline().addLast(new HttpResponseEncoder());
    ctx.channel().writeAndFlush(response).addListener(_ -> Linger.begin(ctx.channel()));
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    FatalErrors.endConnection(ctx, cause);
  }
}
