package org.rale.raled.http;

import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.rale.MemoryShare;
import org.rale.access.Need;
import org.rale.raled.auth.Access;
import org.rale.raled.auth.Caller;
import org.rale.raled.auth.Permissions;
import org.rale.raled.limits.AnonymousConnections;
import org.rale.raled.limits.MemoryBudget;
import org.rale.request.AccessRequest;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;
import org.rale.request.Secret;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out who sends a request over HTTP/1.1: by user and password (basic authentication), by a
 * token, or by the certificate of the connection.
 */
public final class HttpGate {
  private static final Logger log = LoggerFactory.getLogger(HttpGate.class);

  private static final String BASIC = "Basic ";
  private static final String BEARER = "Bearer ";

  private static final Failed LOG_IN =
      Permissions.forbidden(
          "only users may see this",
          "send user and password, as \"curl -u USER\" does, or a token");

  private final Access access;

  /** For long requests that wait for their logins, of all connections together. */
  private final MemoryBudget budget = new MemoryBudget(MemoryShare.bytes());

  public HttpGate(Access access) {
    this.access = access;
  }

  /** What is done with a request once it is known who sends it. */
  public interface Endpoint {
    /** Called as {@link Route.Endpoint#serve}. */
    void serve(Caller caller, FullHttpRequest request, Answer answer);
  }

  /** Returns the route for those who may do this. */
  public Route guard(Route route, Need need) {
    return guard(route, need, null);
  }

  /**
   * Does the same, with another way for administrators. Without {@code require_auth} nobody is one.
   *
   * @param management takes their requests of its methods
   */
  public Route guard(Route route, Need need, @Nullable Route management) {
    return identify(
        route,
        (caller, request, answer) -> {
          Failed refusal = access.refusal(caller, need);
          if (refusal != null) {
            refuse(answer, caller, caller.equals(Caller.NOBODY) ? LOG_IN : refusal);
          } else if (management != null
              && management.methods().contains(request.method())
              && isAdministrator(caller)) {
            management.endpoint().serve(request, answer);
          } else {
            route.endpoint().serve(request, answer);
          }
        });
  }

  private boolean isAdministrator(Caller caller) {
    return access.isRequired()
        && Permissions.refusal(caller, new Need.Admin(), access.users()) == null;
  }

  /** Returns the route with an endpoint that is told who asks. */
  public Route identify(Route route, Endpoint endpoint) {
    Endpoint recognising =
        (caller, request, answer) -> {
          if (!caller.equals(Caller.NOBODY)) {
            AnonymousConnections.recognise(answer.connection());
          }
          endpoint.serve(caller, request, answer);
        };
    return new Route(route.methods(), (request, answer) -> identify(request, answer, recognising));
  }

  private void identify(FullHttpRequest request, Answer answer, Endpoint endpoint) {
    Channel connection = answer.connection();
    Caller known = Caller.of(connection);
    String header = request.headers().get(HttpHeaderNames.AUTHORIZATION);
    if (header == null) {
      endpoint.serve(known, request, answer);
    } else if (header.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
      login(basic(header.substring(BASIC.length())), request, answer, endpoint);
    } else {
      boolean bearer = header.regionMatches(true, 0, BEARER, 0, BEARER.length());
      Caller ofToken = access.caller(bearer ? header.substring(BEARER.length()) : header);
      endpoint.serve(ofToken == null ? Caller.NOBODY : ofToken, request, answer);
    }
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
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private void login(
      AccessRequest.@Nullable Login login,
      FullHttpRequest request,
      Answer answer,
      Endpoint endpoint) {
    if (login == null) {
      endpoint.serve(Caller.NOBODY, request, answer);
      return;
    }
    Channel connection = answer.connection();
    if (!access.isRequired()) {
      // A wrong password delays nobody as long as none is needed.
      AtomicReference<@Nullable Caller> remembered = new AtomicReference<>();
      if (access.users().user(login.user()) != null) {
        access.login(
            login,
            connection.remoteAddress(),
            outcome -> {
              if (outcome instanceof Access.Login.In in) {
                remembered.set(in.caller());
              }
            });
      }
      Caller caller = remembered.get();
      endpoint.serve(caller == null ? Caller.NOBODY : caller, request, answer);
      return;
    }
    MemoryBudget.Share memory = budget.shareOf(connection);
    if (!memory.hold(request.content().readableBytes())) {
      refuse(answer, Caller.NOBODY, Access.BUSY);
      return;
    }
    request.retain();
    access.login(
        login,
        connection.remoteAddress(),
        outcome -> {
          try {
            answer
                .loop()
                .execute(
                    () -> {
                      memory.hold(0);
                      loggedIn(outcome, request, answer, endpoint);
                    });
          } catch (RejectedExecutionException e) {
            // The daemon has stopped, and closed the connection.
            log.debug("a login came after the end");
          }
        });
  }

  private static void loggedIn(
      Access.Login outcome, FullHttpRequest request, Answer answer, Endpoint endpoint) {
    try {
      if (!answer.connection().isActive()) {
        // Nothing would ever end a watch of a client that has gone.
        return;
      }
      if (outcome instanceof Access.Login.In in) {
        endpoint.serve(in.caller(), request, answer);
      } else {
        refuse(answer, Caller.NOBODY, ((Access.Login.Refused) outcome).failure());
      }
    } finally {
      request.release();
    }
  }

  private static void refuse(Answer answer, Caller caller, Failed refusal) {
    HttpHeaders headers = new DefaultHttpHeaders().set(HttpHeaderNames.CONTENT_TYPE, Answer.TEXT);
    HttpResponseStatus status = HttpResponseStatus.FORBIDDEN;
    if (refusal.code() != ErrorCode.FORBIDDEN) {
      status = HttpResponseStatus.SERVICE_UNAVAILABLE;
    } else if (caller.equals(Caller.NOBODY)) {
      status = HttpResponseStatus.UNAUTHORIZED;
      headers.set(HttpHeaderNames.WWW_AUTHENTICATE, "Basic realm=\"RALE\", charset=\"UTF-8\"");
    }
    answer.whole(status, headers, refusal.text() + "\n");
  }
}
