package org.rale.raled.listen;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import org.rale.protocol.Form;
import org.rale.protocol.ReplyRenderer;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;

/** The errors for a client that speaks plain text to a port that requires TLS. */
final class PlainTextRefusal {
  static final String MESSAGE = "this port takes TLS only";

  private static final byte[] HTTP_REFUSAL =
      ("HTTP/1.1 400 Bad Request\r\n"
              + "Content-Type: text/plain\r\n"
              + "Connection: close\r\n"
              + "Content-Length: "
              + (MESSAGE.length() + ": use https://\n".length())
              + "\r\n\r\n"
              + MESSAGE
              + ": use https://\n")
          .getBytes(StandardCharsets.US_ASCII);

  private PlainTextRefusal() {}

  static byte[] refusal(boolean json) {
    return ReplyRenderer.render(
        json ? new Form.Json(null, null) : new Form.Text(null),
        Failed.of(ErrorCode.FORBIDDEN, MESSAGE, "connect with TLS; docs/SECURITY.md says how"));
  }

  /** A client of HTTP/2 shows it, too. */
  static ByteBuf httpRefusal() {
    return Unpooled.wrappedBuffer(HTTP_REFUSAL);
  }
}
