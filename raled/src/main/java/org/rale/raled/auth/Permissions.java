package org.rale.raled.auth;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.access.Need;
import org.rale.access.StoredPassword;
import org.rale.access.Users;
import org.rale.access.Users.User;
import org.rale.request.AccessRight.Kind;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;

/** Checks whether a caller has the rights that a request needs, and names the missing one. */
public final class Permissions {

  /**
   * The HTTP paths and gRPC methods that need no login: the probes of load balancers, the calls
   * that clients of etcd make before they log in, and two streams that refuse each request
   * individually.
   */
  private static final Set<String> OPEN_ENDPOINTS =
      Set.of(
          "/ready",
          "/leader",
          "/health",
          "/livez",
          "/readyz",
          "/version",
          "etcdserverpb.Auth/Authenticate",
          "etcdserverpb.Auth/AuthStatus",
          "etcdserverpb.Cluster/MemberList",
          "etcdserverpb.Lease/LeaseKeepAlive",
          "etcdserverpb.Watch/Watch");

  private Permissions() {}

  /** Whether a client without a login may call this HTTP path or gRPC method. */
  public static boolean isOpen(String endpoint) {
    return OPEN_ENDPOINTS.contains(endpoint);
  }

  /** Returns the refusal, or null if the caller may. */
  public static @Nullable Failed refusal(Caller caller, Need need, Users users) {
    if (need instanceof Need.Nothing) {
      return null;
    }
    return switch (caller) {
      case Caller.Administrator _ -> null;
      case Caller.User login -> refusalOfLogin(login, need, users);
      case Caller.Joining _ ->
          need instanceof Need.State
              ? null
              : forbidden(
                  "the client's certificate names no member's address, so it may only add its own"
                      + " node",
                  "an administrator can REMOVE the node's former entry, or log in as a user");
      case Caller.Nobody _ -> Access.NOT_LOGGED_IN;
    };
  }

  private static @Nullable Failed refusalOfLogin(Caller.User login, Need need, Users users) {
    if (login.proof() != null && login.proof().equals(users.nodeKey())) {
      return need instanceof Need.State
          ? null
          : forbidden("a node may only ask for the state of another", "set shared_secret");
    }
    User user = user(login, users);
    if (user == null && login.proof() == null) {
      return forbidden(
          "there is no user " + login + ", whose certificate the client has shown",
          "an administrator can add it, without a password: USER ADD "
              + login
              + ". A node's certificate counts only for a member's address, and with the shared"
              + " secret if one is set");
    }
    if (user == null) {
      return forbidden(
          "the login as " + login + " has ended: the user was removed, or its password changed",
          "log in again");
    }
    return user.isAdmin() ? null : refusal(user, need, users);
  }

  private static @Nullable Failed refusal(User user, Need need, Users users) {
    return switch (need) {
      case Need.Keys(List<Need.Part> parts) -> refusalOfKeys(user, parts, users);
      case Need.AnyWrite _ ->
          users.allowsAny(user, Kind.WRITE)
              ? null
              : forbidden(
                  "user " + user.name() + " may not write any key, and so may not grant a lease",
                  "an administrator can allow it: ROLE GRANT role WRITE prefix");
      case Need.Admin _ ->
          forbidden(
              "user " + user.name() + " is not an administrator",
              "an administrator can make it one: USER GRANT " + user.name() + " admin");
      // Authorizer looks up the lease's keys, and then asks for the right to write them.
      case Need.KeysOfLease _ -> null;
      case Need.Nothing _, Need.State _, Need.Login _ -> null;
    };
  }

  private static @Nullable Failed refusalOfKeys(User user, List<Need.Part> parts, Users users) {
    for (Need.Part part : parts) {
      // ConfigurationGuard judges a range that begins before these keys.
      if (part.kind() == Kind.WRITE && ConfigurationGuard.PROTECTED.contains(part.range().from())) {
        return refusal(user, new Need.Admin(), users);
      }
      if (!users.allows(user, part.kind(), part.range())) {
        return lacks(user, part);
      }
    }
    return null;
  }

  private static Failed lacks(User user, Need.Part part) {
    String kind = part.kind().name();
    return forbidden(
        "user %s may not %s %s"
            .formatted(user.name(), kind.toLowerCase(Locale.ROOT), Need.words(part.range())),
        "an administrator can allow it: ROLE GRANT role " + kind + " prefix");
  }

  /** Returns the user, or null if the login is no longer valid. */
  static @Nullable User user(Caller.User login, Users users) {
    User user = users.user(login.name());
    return user != null
            && (login.proof() == null
                || (login.proof() instanceof StoredPassword password
                    && user.passwords().contains(password)))
        ? user
        : null;
  }

  public static Failed forbidden(String message, String hint) {
    return Failed.of(ErrorCode.FORBIDDEN, message, hint);
  }
}
