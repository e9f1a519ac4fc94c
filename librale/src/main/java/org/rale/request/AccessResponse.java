package org.rale.request;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The reply to an {@link AccessRequest}. */
public sealed interface AccessResponse {
  /**
   * The request succeeded.
   *
   * @param message a confirmation for the client
   */
  record Done(String message) implements AccessResponse {}

  /** All users, by name. */
  record Users(List<User> users) implements AccessResponse {
    public Users {
      users = List.copyOf(users);
    }
  }

  /**
   * A user.
   *
   * @param password whether the user has one
   */
  record User(String name, boolean password, List<String> roles) {
    public User {
      roles = List.copyOf(roles);
    }
  }

  /** All roles, by name. */
  record Roles(List<Role> roles) implements AccessResponse {
    public Roles {
      roles = List.copyOf(roles);
    }
  }

  /** A role. */
  record Role(String name, List<AccessRight> rights) {
    public Role {
      rights = List.copyOf(rights);
    }
  }

  /**
   * A new token for joining.
   *
   * @param expires in ISO 8601
   */
  record Token(Secret token, String expires) implements AccessResponse {}

  /**
   * All that a new node needs.
   *
   * @param authority the authority's certificate, in PEM
   * @param authorityKey its private key, in PEM
   * @param chain the certificates that link it to earlier authorities, in PEM; null if none
   * @param secrets the shared secrets, the current one first
   * @param replaced the name of the member that was removed, or null
   */
  record Admitted(
      int nodeId,
      String name,
      String authority,
      Secret authorityKey,
      @Nullable String chain,
      List<Secret> secrets,
      @Nullable String replaced)
      implements AccessResponse {
    public Admitted {
      secrets = List.copyOf(secrets);
    }
  }

  /** The request was refused. */
  record Refused(Response.Failed failure) implements AccessResponse {}
}
