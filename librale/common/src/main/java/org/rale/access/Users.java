package org.rale.access;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.KeyRange;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.AccessRight;
import org.rale.request.AccessRight.Kind;

/**
 * All users and roles.
 *
 * @param nodeKey random bytes that only the nodes know, by which they recognize each other; empty
 *     if nothing was stored yet
 * @param users by name
 * @param roles by name, without {@link AccessRequest#ADMIN}, which always exists
 * @param invitations kept here because no client can read or write this document
 */
public record Users(
    Bytes nodeKey,
    NavigableMap<String, User> users,
    NavigableMap<String, Role> roles,
    Invitations invitations) {
  /** No users and no roles. */
  public static final Users NONE = new Users(Bytes.EMPTY, new TreeMap<>(), new TreeMap<>());

  public Users {
    users = Collections.unmodifiableNavigableMap(new TreeMap<>(users));
    roles = Collections.unmodifiableNavigableMap(new TreeMap<>(roles));
  }

  /** Creates users and roles without invitations. */
  public Users(Bytes nodeKey, NavigableMap<String, User> users, NavigableMap<String, Role> roles) {
    this(nodeKey, users, roles, Invitations.NONE);
  }

  /**
   * A user.
   *
   * @param passwords the valid passwords; empty if the user needs a certificate
   * @param roles the names of the user's roles, in order
   */
  public record User(String name, List<StoredPassword> passwords, List<String> roles) {
    public User {
      passwords = List.copyOf(passwords);
      roles = List.copyOf(roles);
    }

    /** Returns whether the user may do everything. */
    public boolean isAdmin() {
      return roles.contains(AccessRequest.ADMIN);
    }
  }

  /** A role. */
  public record Role(String name, List<AccessRight> rights) {
    public Role {
      rights = List.copyOf(rights);
    }
  }

  /** Omits the node key, so the text is safe to log. */
  @Override
  public String toString() {
    return users.size() + " users, " + roles.size() + " roles";
  }

  /** Returns the user, or null if there is none of this name. */
  public @Nullable User user(String name) {
    return users.get(name);
  }

  /** Returns whether the roles of the user together allow this for all keys of the range. */
  public boolean allows(User user, Kind kind, KeyRange range) {
    if (user.isAdmin()) {
      return true;
    }
    Bytes end = range.end();
    KeyRange granted = rangeWith(user, kind, range.from());
    while (granted != null) {
      Bytes next = granted.end();
      if (next == null || (end != null && end.compareTo(next) <= 0)) {
        return true;
      }
      granted = rangeWith(user, kind, next);
    }
    return false;
  }

  /** Returns the range of a right of the user that has the key, or null. */
  private @Nullable KeyRange rangeWith(User user, Kind kind, Bytes key) {
    for (String name : user.roles()) {
      Role role = roles.get(name);
      if (role != null) {
        for (AccessRight right : role.rights()) {
          if (right.kind() == kind && right.range().contains(key)) {
            return right.range();
          }
        }
      }
    }
    return null;
  }

  /** Returns whether a role of the user allows this for any key. */
  public boolean allowsAny(User user, Kind kind) {
    return user.isAdmin()
        || user.roles().stream()
            .map(roles::get)
            .anyMatch(role ->
                role != null && role.rights().stream().anyMatch(right -> right.kind() == kind));
  }

  /** Returns the reply to {@code USER LIST}. */
  public AccessResponse.Users listUsers() {
    List<AccessResponse.User> list = new ArrayList<>();
    for (User user : users.values()) {
      list.add(new AccessResponse.User(user.name(), !user.passwords().isEmpty(), user.roles()));
    }
    return new AccessResponse.Users(list);
  }

  /** Returns the reply to {@code ROLE LIST}. */
  public AccessResponse.Roles listRoles() {
    List<AccessResponse.Role> list = new ArrayList<>();
    list.add(
        new AccessResponse.Role(
            AccessRequest.ADMIN, List.of(new AccessRight(Kind.ADMIN, Bytes.EMPTY))));
    for (Role role : roles.values()) {
      list.add(new AccessResponse.Role(role.name(), role.rights()));
    }
    return new AccessResponse.Roles(list);
  }

  Users withUser(User user) {
    NavigableMap<String, User> next = new TreeMap<>(users);
    next.put(user.name(), user);
    return new Users(nodeKey, next, roles, invitations);
  }

  Users withoutUser(String name) {
    NavigableMap<String, User> next = new TreeMap<>(users);
    next.remove(name);
    return new Users(nodeKey, next, roles, invitations);
  }

  Users withRole(Role role) {
    NavigableMap<String, Role> next = new TreeMap<>(roles);
    next.put(role.name(), role);
    return new Users(nodeKey, users, next, invitations);
  }

  Users withoutRole(String name) {
    NavigableMap<String, Role> next = new TreeMap<>(roles);
    next.remove(name);
    return new Users(nodeKey, users, next, invitations);
  }

  /** Returns the same users and roles with another node key. */
  public Users withNodeKey(Bytes key) {
    return new Users(key, users, roles, invitations);
  }

  /** Returns the same users and roles with other invitations. */
  public Users withInvitations(Invitations next) {
    return new Users(nodeKey, users, roles, next);
  }
}
