package org.rale.raled.http;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.rale.access.Need;
import org.rale.raled.auth.Access;
import org.rale.raled.auth.Authenticator;
import org.rale.raled.auth.Caller;
import org.rale.raled.auth.LoginResult;
import org.rale.raled.auth.Permissions;
import org.rale.request.AccessRequest;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;
import org.rale.request.Secret;

/**
 * Identifies the sender of a request over HTTP/1.1: by user and password (basic authentication), by
 * a token, or by the certificate of the connection.
 */
public final class HttpGate {

  private static final String BASIC = "Basic ";

  private static final Failed LOG_IN =
      Permissions.forbidden(
          "this page needs a login",
          "send user and password, as \"curl -u USER\" does, or a token");

  private final Access access;

  public HttpGate(Access access) {
    this.access = access;
  }

  /**
   * Returns the route for callers that have this right.
   *
   * @param management takes the requests of administrators that have one of its methods. Where no
   *     login is required, there is no administrator
   */
  public Route guard(Route route, Need need, @Nullable Route management) {
    Route.Endpoint checked =
        (request, answer) -> {
          Caller caller = answer.caller();
          if (!(need instanceof Need.Nothing)) {
            answer.session().noteIfWithoutLogin(caller);
          }
          Failed refusal = access.refusal(caller, answer.session().channel(), need);
          if (refusal != null) {
            refuse(answer, refusal.equals(Access.NOT_LOGGED_IN) ? LOG_IN : refusal);
          } else if (management != null
              && management.methods().contains(request.method())
              && isAdministrator(answer)) {
            management.endpoint().serve(request, answer);
          } else {
            route.endpoint().serve(request, answer);
          }
        };
    return new Route(route.methods(), (request, answer) -> identify(request, answer, checked));
  }

  /**
   * Returns whether the caller has a right that adds to an answer. A lack of it is not counted as a
   * forbidden request.
   */
  public boolean allows(HttpResponder answer, Need need) {
    return !answer.session().authenticator().isLoginRequired()
        || Permissions.refusal(answer.caller(), need, access.users()) == null;
  }

  private boolean isAdministrator(HttpResponder answer) {
    return answer.session().authenticator().isLoginRequired()
        && Permissions.refusal(answer.caller(), new Need.Admin(), access.users()) == null;
  }

  private void identify(FullHttpRequest request, HttpResponder answer, Route.Endpoint endpoint) {
    String header = request.headers().get(HttpHeaderNames.AUTHORIZATION);
    if (header == null) {
      endpoint.serve(request, answer);
      return;
    }
    Authenticator authenticator = answer.session().authenticator();
    boolean basic = header.regionMatches(true, 0, BASIC, 0, BASIC.length());
    AccessRequest.Login login = basic ? basic(header.substring(BASIC.length())) : null;
    Caller caller = basic ? null : authenticator.checkToken(header, /* evenIfExpired= */ false);
    if (login != null && authenticator.isLoginRequired()) {
      answer.setCaller(Caller.NOBODY);
      request.retain();
      authenticator.checkPassword(
          login,
          result -> answer.session().execute(() -> loggedIn(result, request, answer, endpoint)));
      return;
    }
    if (login != null && access.users().user(login.user()) != null) {
      // Where no login is required, only a cached password counts, so that a wrong one delays
      // nothing.
      CompletableFuture<LoginResult> cached = new CompletableFuture<>();
      authenticator.checkPassword(login, cached::complete);
      caller =
          cached.getNow(null) instanceof LoginResult.Accepted accepted ? accepted.caller() : null;
    }
    answer.setCaller(caller == null ? Caller.NOBODY : caller);
    endpoint.serve(request, answer);
  }

  /** Reads user and password; null if they are malformed. */
  private static AccessRequest.@Nullable Login basic(String encoded) {
    try {
      String text = new String(Base64.getDecoder().decode(encoded.strip()), StandardCharsets.UTF_8);
      int colon = text.indexOf(':');
      return colon < 0
          ? null
          : new AccessRequest.Login(
              text.substring(0, colon), new Secret(text.substring(colon + 1)));
    } catch (IllegalArgumentException _) {
      return null;
    }
  }

  private static void loggedIn(
      LoginResult result, FullHttpRequest request, HttpResponder answer, Route.Endpoint endpoint) {
    try {
      if (!answer.session().channel().isActive()) {
        // Nothing would ever end a watch of a client that has gone.
        return;
      }
      switch (result) {
        case LoginResult.Accepted(Caller.User caller) -> {
          answer.setCaller(caller);
          endpoint.serve(request, answer);
        }
        case LoginResult.Refused(Failed failure) -> refuse(answer, failure);
      }
    } finally {
      request.release();
    }
  }

  private static void refuse(HttpResponder answer, Failed refusal) {
    HttpHeaders headers =
        new DefaultHttpHeaders().set(HttpHeaderNames.CONTENT_TYPE, HttpResponder.TEXT);
    HttpResponseStatus status = HttpResponseStatus.FORBIDDEN;
    if (refusal.code() != ErrorCode.FORBIDDEN) {
      status = HttpResponseStatus.SERVICE_UNAVAILABLE;
    } else if (answer.caller().equals(Caller.NOBODY)) {
      status = HttpResponseStatus.UNAUTHORIZED;
      headers.set(HttpHeaderNames.WWW_AUTHENTICATE, "Basic realm=\"RALE\", charset=\"UTF-8\"");
    }
    answer.whole(status, headers, refusal.text() + "\n");
  }
}
