package org.rale.raled.auth;

import java.net.SocketAddress;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rale.raled.io.RequestHandler;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.Request;
import org.rale.request.Response;

/** The requests of one text connection, and who makes them. See {@link Access#session}. */
final class ClientSession implements RequestHandler {
  private final Access access;
  private final RequestHandler node;
  private final SocketAddress from;
  private final Function<String, Optional<Caller>> withSecret;
  private final Runnable loggedIn;
  private volatile Caller caller;

  /** The latest login. It counts, even if an earlier one takes longer. */
  private volatile AccessRequest.@Nullable Login latest;

  ClientSession(
      Access access,
      RequestHandler node,
      Caller caller,
      SocketAddress from,
      Function<String, Optional<Caller>> withSecret,
      Runnable loggedIn) {
    this.access = access;
    this.node = node;
    this.caller = caller;
    this.from = from;
    this.withSecret = withSecret;
    this.loggedIn = loggedIn;
  }

  @Override
  public void submit(Request request, int timeoutMs, Consumer<Response> reply) {
    access.submit(caller, node, request, timeoutMs, reply);
  }

  @Override
  public void submit(AccessRequest request, int timeoutMs, Consumer<AccessResponse> reply) {
    if (request instanceof AccessRequest.Login login) {
      logIn(login, reply);
    } else {
      access.administer(caller, from, request, timeoutMs, reply);
    }
  }

  private void logIn(AccessRequest.Login login, Consumer<AccessResponse> reply) {
    latest = login;
    boolean ofNode = login.user().equals(AccessRequest.NODE);
    Optional<Caller> proved = ofNode ? withSecret.apply(login.password().text()) : Optional.empty();
    if (proved.isPresent()) {
      // A user whose certificate would also do for a server stays that user.
      if (proved.get().equals(Caller.NODE) || !isKnownUser(caller)) {
        caller = proved.get();
      }
      confirm(login, reply);
      return;
    }
    // A node sends its token in case it has proved nothing else, and loses no right by that.
    boolean keepsCaller = caller.equals(Caller.OWNER) || (ofNode && caller.equals(Caller.NODE));
    if (!keepsCaller && !ofNode && !hasPassword(caller)) {
      // The password decides, so a wrong one must not leave the rights of the certificate.
      caller = Caller.NOBODY;
    }
    access.login(
        login,
        from,
        outcome -> {
          if (outcome instanceof Access.Login.In in) {
            if (login.equals(latest) && !keepsCaller) {
              caller = in.caller();
            }
            confirm(login, reply);
          } else {
            reply.accept(new AccessResponse.Refused(((Access.Login.Refused) outcome).failure()));
          }
        });
  }

  private boolean isKnownUser(Caller who) {
    return who instanceof Caller.User user && access.users().user(user.name()) != null;
  }

  private static boolean hasPassword(Caller caller) {
    return caller instanceof Caller.User user && user.proof() != null;
  }

  private void confirm(AccessRequest.Login login, Consumer<AccessResponse> reply) {
    loggedIn.run();
    reply.accept(new AccessResponse.Done("logged in as " + login.user()));
  }

  @Override
  public boolean needsLogin() {
    return access.isRequired();
  }
}
