package org.rale.raled.http;

import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpResponseStatus;
import org.rale.protocol.JsonLine;

/**
 * The answer that says that this node can't serve a request, and another one may: etcd's error with
 * code 14.
 *
 * <p>It is always a complete HTTP response. If a connection is closed without one, curl and other
 * libraries send the request again, and a proxy makes up a 502, which Patroni takes for the loss of
 * its lock even in {@code failsafe_mode}.
 *
 * <p>Patroni before 3.3.7 and 4.0.6 moves to the next node only when its HTTP library raises an
 * exception. After any response that it can read, it asks the same node until it demotes the
 * primary. So its response is labelled as gzip without being compressed, which makes urllib3 raise
 * a DecodeError. A truncated response would do the same, but a proxy may turn that into a 502.
 */
public final class Unavailable {
  /** How Patroni's User-Agent header begins. */
  public static final String PATRONI = "Patroni/";

  /** For a request that had no effect, and so may be repeated. */
  public static final HttpResponseStatus NOT_DONE = HttpResponseStatus.SERVICE_UNAVAILABLE;

  /**
   * For a change that may have been made. Apache HttpClient, for one, repeats any request after a
   * 503 by default.
   */
  public static final HttpResponseStatus MAYBE_DONE = HttpResponseStatus.INTERNAL_SERVER_ERROR;

  private static final int CODE = 14;

  private Unavailable() {}

  /** Returns the body for this message. */
  public static String json(String message) {
    return json(CODE, message);
  }

  /** Returns etcd's error with any gRPC code. Clients read the text under either name. */
  public static String json(int code, String message) {
    // Jackson would load 400 classes for the first error, when the node may well be overloaded.
    return JsonLine.object()
        .field("error", message)
        .field("message", message)
        .field("code", code)
        .end();
  }

  /**
   * @param status {@link #NOT_DONE} or {@link #MAYBE_DONE}
   * @param json an error with code 14
   * @param toPatroni whether Patroni has sent the request
   */
  public static FullHttpResponse response(
      HttpResponseStatus status, String json, boolean toPatroni) {
    FullHttpResponse response = HttpResponder.response(status, HttpResponder.JSON, json);
    if (toPatroni) {
      response.headers().set(HttpHeaderNames.CONTENT_ENCODING, HttpHeaderValues.GZIP);
    }
    return response;
  }
}
