package org.rale.raled.auth;

import io.netty.channel.Channel;
import io.netty.channel.local.LocalAddress;
import java.net.SocketAddress;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rale.access.Need;
import org.rale.raled.limits.AnonymousConnections;
import org.rale.raled.security.Tls;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.Response.Failed;

/**
 * Identifies the sender of the requests of one connection, whatever its protocol. The connection
 * has a caller, which a login over the text protocol changes. A request over gRPC or HTTP may bring
 * a token or a password of its own. Any valid credentials end the connection's anonymity.
 */
public final class Authenticator {
  private static final String BEARER = "Bearer ";

  private final Access access;
  private final Channel channel;
  private final SocketAddress address;
  private final Function<String, Optional<Caller>> withSecret;
  private volatile Caller caller;

  /** The latest login decides, even if an earlier one takes longer to check. */
  private volatile AccessRequest.@Nullable Login latest;

  /**
   * @param caller the identity that the connection itself has proved, by a certificate or a secret
   * @param withSecret returns the caller if a text proves the shared secret
   */
  public Authenticator(
      Access access,
      Channel channel,
      Caller caller,
      Function<String, Optional<Caller>> withSecret) {
    this.access = access;
    this.channel = channel;
    this.address = addressOf(channel);
    this.caller = caller;
    this.withSecret = withSecret;
    if (!caller.equals(Caller.NOBODY)) {
      AnonymousConnections.remove(channel);
    }
  }

  /** The caller of requests that bring no credentials of their own. */
  public Caller caller() {
    return caller;
  }

  static SocketAddress addressOf(Channel client) {
    return Objects.requireNonNullElse(client.remoteAddress(), LocalAddress.ANY);
  }

  /** Whether {@code require_auth} is on, or the client's address is not trusted. */
  public boolean isLoginRequired() {
    return access.isRequired(channel);
  }

  /** The refusal of a request that needs a login and has none. */
  public Failed refusalWithoutLogin() {
    return Objects.requireNonNullElse(
        access.refusal(Caller.NOBODY, channel, new Need.Login()), Access.NOT_LOGGED_IN);
  }

  /**
   * Returns the user of a token, with or without "Bearer" before it; null if it is not valid.
   *
   * @param evenIfExpired whether to ignore the token's end
   */
  public @Nullable Caller checkToken(String text, boolean evenIfExpired) {
    boolean bearer = text.regionMatches(true, 0, BEARER, 0, BEARER.length());
    Caller user =
        access.userOfToken(bearer ? text.substring(BEARER.length()) : text, evenIfExpired);
    if (user != null) {
      AnonymousConnections.remove(channel);
    }
    return user;
  }

  /**
   * Checks a password for one request.
   *
   * @param reply called at once if the password is cached, otherwise on another thread
   */
  public void checkPassword(AccessRequest.Login login, Consumer<LoginResult> reply) {
    access.login(
        login,
        address,
        result -> {
          if (result instanceof LoginResult.Accepted) {
            AnonymousConnections.remove(channel);
          }
          reply.accept(result);
        });
  }

  /**
   * Checks a password, and makes its user the caller of the connection.
   *
   * @param reply called on any thread
   */
  public void logIn(AccessRequest.Login login, Consumer<AccessResponse> reply) {
    latest = login;
    AccessResponse done = new AccessResponse.Done("logged in as " + login.user());
    boolean ofNode = login.user().equals(AccessRequest.NODE);
    Optional<Caller> proved = ofNode ? withSecret.apply(login.password().text()) : Optional.empty();
    if (proved.isPresent()) {
      // A user whose certificate would also do for a server stays that user.
      if (proved.get().equals(Caller.NODE) || !isKnownUser(caller)) {
        caller = proved.get();
      }
      AnonymousConnections.remove(channel);
      reply.accept(done);
      return;
    }
    // A node sends its token in case it has proved nothing else, and loses no right by that.
    boolean keepsCaller = caller.equals(Caller.OWNER) || (ofNode && caller.equals(Caller.NODE));
    if (!keepsCaller && !ofNode && !hasPassword(caller)) {
      // The password decides, so a wrong one must not leave the rights of the certificate.
      caller = Caller.NOBODY;
    }
    checkPassword(
        login,
        result -> {
          switch (result) {
            case LoginResult.Accepted(Caller.User user) -> {
              if (login.equals(latest) && !keepsCaller) {
                caller = user;
              }
              reply.accept(done);
            }
            case LoginResult.Refused(Failed failure) ->
                reply.accept(new AccessResponse.Refused(failure));
          }
        });
  }

  /**
   * Checks a token for joining. The connection stays anonymous.
   *
   * @param reply called on any thread
   */
  public void join(AccessRequest.Join join, Consumer<AccessResponse> reply) {
    if (Tls.isUsedOn(channel)) {
      access.join(address, join, reply);
    } else {
      reply.accept(
          new AccessResponse.Refused(
              Permissions.forbidden(
                  "JOIN needs TLS, because its reply contains keys",
                  "run ralectrl JOIN on the new machine")));
    }
  }

  private boolean isKnownUser(Caller candidate) {
    return candidate instanceof Caller.User user && access.users().user(user.name()) != null;
  }

  private static boolean hasPassword(Caller caller) {
    return caller instanceof Caller.User user && user.proof() != null;
  }
}
