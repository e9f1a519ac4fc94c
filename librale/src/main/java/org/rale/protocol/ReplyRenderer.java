package org.rale.protocol;

import java.nio.charset.StandardCharsets;
import org.rale.request.AccessResponse;
import org.rale.request.Response;

/**
 * Writes replies in the form of their requests. A reply is one line of UTF-8, without its line end.
 * It contains no control characters except tabs in a value.
 */
public final class ReplyRenderer {
  private ReplyRenderer() {}

  /** Returns the reply to a request of this form. */
  public static byte[] render(Form form, Response response) {
    return pieces(form, response).toByteArray();
  }

  /**
   * Returns the same reply, to be rendered as its client reads it. Its pieces must not be changed.
   */
  public static Pieces pieces(Form form, Response response) {
    return switch (form) {
      case Form.Json json -> JsonReplies.render(json, response);
      case Form.Text text -> TextReplies.render(text.request(), response);
    };
  }

  /** Returns the reply to a request about users, roles or logging in. */
  public static byte[] render(Form form, AccessResponse response) {
    return response instanceof AccessResponse.Refused refused
        ? render(form, refused.failure())
        : AccessReplies.render(form, response);
  }

  /**
   * Returns a server's JSON reply with the id of this form, for a request that was passed on
   * without it. The reply keeps members that this release does not know.
   */
  public static byte[] withId(Form.Json form, String reply) {
    String line = reply;
    if (form.id() != null) {
      // A server puts the id behind the status, which comes first and has no comma or brace.
      int comma = reply.indexOf(',');
      int at = comma < 0 ? reply.lastIndexOf('}') : comma;
      line = reply.substring(0, at) + ",\"id\":" + form.id() + reply.substring(at);
    }
    return line.getBytes(StandardCharsets.UTF_8);
  }

  public static byte[] render(ParsedLine.Rejected rejected) {
    return render(rejected.form(), rejected.failure());
  }

  public static byte[] render(ParsedLine.Answered answered) {
    return answered.reply().getBytes(StandardCharsets.UTF_8);
  }
}
