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

  public static byte[] render(ParsedLine.Rejected rejected) {
    return render(rejected.form(), rejected.failure());
  }

  public static byte[] render(ParsedLine.Answered answered) {
    return answered.reply().getBytes(StandardCharsets.UTF_8);
  }
}
