package org.rale.request;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request about users, roles, logging in and joining. It is not a {@link Request}, because the
 * daemon carries it out before anything reaches the table.
 */
public sealed interface AccessRequest {
  /** The role that every cluster has, and that allows everything. */
  String ADMIN = "admin";

  /** The reserved user name with which nodes log in to each other. */
  String NODE = "raled";

  /** Returns whether the request changes users or roles. */
  default boolean changes() {
    // Not a switch, because ralectrl's short commands call this. A new request counts as a change,
    // so it is never sent twice.
    return !(this instanceof Login
        || this instanceof ListUsers
        || this instanceof ListRoles
        || this instanceof CreateToken
        || this instanceof Join
        || this instanceof Rotate
        || this instanceof RotationStep);
  }

  /** Authenticates the connection as this user. */
  record Login(String user, Secret password) implements AccessRequest {}

  /**
   * Adds a user.
   *
   * @param password null if the user logs in with a certificate only
   * @param role a role to begin with, or null
   */
  record AddUser(String user, @Nullable Secret password, @Nullable String role)
      implements AccessRequest {}

  /**
   * Changes a password.
   *
   * @param keep whether the present password stays valid, too, until the next change
   */
  record SetPassword(String user, Secret password, boolean keep) implements AccessRequest {}

  /**
   * Removes a user.
   *
   * @param force whether it may be the last administrator
   */
  record RemoveUser(String user, boolean force) implements AccessRequest {}

  /** Gives a user a role. */
  record GrantRole(String user, String role) implements AccessRequest {}

  /**
   * Takes a role from a user.
   *
   * @param force whether it may be the last administrator
   */
  record RevokeRole(String user, String role, boolean force) implements AccessRequest {}

  /** Returns all users. */
  record ListUsers() implements AccessRequest {}

  /** Adds a role without rights. */
  record AddRole(String role) implements AccessRequest {}

  /** Removes a role, also from the users that have it. */
  record RemoveRole(String role) implements AccessRequest {}

  /** Gives a role rights, which it may have already. */
  record GrantRights(String role, List<AccessRight> rights) implements AccessRequest {
    public GrantRights {
      rights = List.copyOf(rights);
    }
  }

  /** Takes rights from a role. */
  record RevokeRights(String role, List<AccessRight> rights) implements AccessRequest {
    public RevokeRights {
      rights = List.copyOf(rights);
    }
  }

  /** Returns all roles. */
  record ListRoles() implements AccessRequest {}

  /**
   * Creates a token with which one machine can join the cluster.
   *
   * @param ttlMs how long it is valid, from a second to a day
   */
  record CreateToken(long ttlMs) implements AccessRequest {
    public static final long DEFAULT_TTL_MS = 3_600_000;
  }

  /**
   * Exchanges a token for all that a new node needs, and removes the member that it replaces. It
   * needs no login, and the same machine may repeat it until the node is a member.
   *
   * @param secret the secret part of the token
   * @param machine a random text by which the server recognizes a repetition
   * @param rename whether the server may vary the name if it is taken
   * @param replace the name of a member to remove, or null
   */
  record Join(
      Secret secret,
      Secret machine,
      String name,
      boolean rename,
      String host,
      int ralePort,
      int dstorePort,
      @Nullable String replace)
      implements AccessRequest {}

  /**
   * Replaces the certificate authority and the shared secret on all members. It can be repeated.
   *
   * @param force whether to go on although some clients will need new files at once
   */
  record Rotate(boolean force) implements AccessRequest {}

  /**
   * What the member that carries out a {@link Rotate} asks of each other one.
   *
   * @param keys null for {@link Phase#CHECK}
   */
  record RotationStep(Phase phase, @Nullable Keys keys) implements AccessRequest {
    /** Each phase is completed on all members before the next begins. */
    public enum Phase {
      /** Changes nothing. The reply lists the certificates that the member has issued. */
      CHECK,
      /** Accepts the new keys too. */
      TRUST,
      /** Presents the new keys. */
      USE,
      /** Accepts only the new keys. */
      RETIRE
    }

    /** The contents of ca.crt, ca.key, ca.chain and the secret's file after the rotation. */
    public record Keys(String authority, Secret authorityKey, String chain, Secret secret) {}
  }
}
