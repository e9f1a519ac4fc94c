package org.rale.access;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.rale.access.Users.Role;
import org.rale.access.Users.User;
import org.rale.request.AccessRequest;
import org.rale.request.AccessRight;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;

/** The result of a change to users or roles. */
public sealed interface Edit {
  /** etcd's name for the role {@link AccessRequest#ADMIN}. */
  String ETCD_ADMIN = "root";

  /**
   * The change is valid.
   *
   * @param users the users and roles after the change
   * @param message the confirmation for the client
   */
  record Made(Users users, String message) implements Edit {}

  /** The change can't be made. */
  record Refused(Failed failure) implements Edit {}

  /**
   * Applies a change.
   *
   * @param request a request for which {@link AccessRequest#changes} is true
   * @param password the hash of the request's password, or null if it has none
   * @param owner whether the caller may remove the last administrator
   */
  static Edit of(
      Users users, AccessRequest request, @Nullable StoredPassword password, boolean owner) {
    return switch (request) {
      case AccessRequest.AddUser add -> addUser(users, add, password);
      case AccessRequest.SetPassword set ->
          setPassword(users, set, Objects.requireNonNull(password));
      case AccessRequest.RemoveUser remove -> removeUser(users, remove, owner);
      case AccessRequest.GrantRole grant -> grantRole(users, grant);
      case AccessRequest.RevokeRole revoke -> revokeRole(users, revoke, owner);
      case AccessRequest.AddRole(String role) -> addRole(users, role);
      case AccessRequest.RemoveRole(String role) -> removeRole(users, role);
      case AccessRequest.GrantRights(String role, List<AccessRight> rights) ->
          changeRights(users, role, rights, /* add= */ true);
      case AccessRequest.RevokeRights(String role, List<AccessRight> rights) ->
          changeRights(users, role, rights, /* add= */ false);
      case AccessRequest.Login _,
          AccessRequest.ListUsers _,
          AccessRequest.ListRoles _,
          AccessRequest.CreateToken _,
          AccessRequest.Join _,
          AccessRequest.Rotate _,
          AccessRequest.RotationStep _ ->
          throw new IllegalArgumentException("not a change of users or roles: " + request);
    };
  }

  private static Edit addUser(
      Users users, AccessRequest.AddUser add, @Nullable StoredPassword password) {
    if (add.user().equals(AccessRequest.NODE)) {
      return refused(
          "the user name " + AccessRequest.NODE + " is reserved",
          "the nodes use it to log in to each other");
    }
    if (users.user(add.user()) != null) {
      return refused(
          "user " + add.user() + " already exists",
          "use USER PASSWORD to change the password, or USER GRANT to add a role");
    }
    if (add.role() != null && !exists(users, add.role())) {
      return noRole(add.role());
    }
    User user =
        new User(
            add.user(),
            password == null ? List.of() : List.of(password),
            add.role() == null ? List.of() : List.of(add.role()));
    return new Made(
        users.withUser(user),
        "user "
            + user.name()
            + " added"
            + (password == null ? ", without a password: it needs a certificate" : ""));
  }

  private static Edit setPassword(
      Users users, AccessRequest.SetPassword set, StoredPassword password) {
    User user = users.user(set.user());
    if (user == null) {
      return noUser(set.user());
    }
    List<StoredPassword> passwords = new ArrayList<>(List.of(password));
    if (set.keep()) {
      user.passwords().stream()
          .filter(present -> !present.equals(password))
          .findFirst()
          .ifPresent(passwords::add);
    }
    return new Made(
        users.withUser(new User(user.name(), passwords, user.roles())),
        "password of "
            + user.name()
            + " changed"
            + (set.keep() ? "; the former one is valid, too, until the next change" : ""));
  }

  private static Edit removeUser(Users users, AccessRequest.RemoveUser remove, boolean owner) {
    User user = users.user(remove.user());
    if (user == null) {
      return noUser(remove.user());
    }
    Made made = new Made(users.withoutUser(user.name()), "user " + user.name() + " removed");
    return unlessLastAdmin(users, user, made, remove.force(), owner);
  }

  private static Edit grantRole(Users users, AccessRequest.GrantRole grant) {
    User user = users.user(grant.user());
    if (user == null) {
      return noUser(grant.user());
    }
    if (!exists(users, grant.role())) {
      return noRole(grant.role());
    }
    TreeSet<String> roles = new TreeSet<>(user.roles());
    roles.add(grant.role());
    return new Made(
        users.withUser(new User(user.name(), user.passwords(), List.copyOf(roles))),
        "user " + user.name() + " has the role " + grant.role());
  }

  private static Edit revokeRole(Users users, AccessRequest.RevokeRole revoke, boolean owner) {
    User user = users.user(revoke.user());
    if (user == null) {
      return noUser(revoke.user());
    }
    if (!user.roles().contains(revoke.role())) {
      return refused(
          "user " + user.name() + " does not have the role " + revoke.role(),
          "USER LIST shows each user's roles");
    }
    Made made =
        new Made(
            users.withUser(without(user, revoke.role())),
            "user " + user.name() + " has the role " + revoke.role() + " no more");
    return revoke.role().equals(AccessRequest.ADMIN)
        ? unlessLastAdmin(users, user, made, revoke.force(), owner)
        : made;
  }

  private static User without(User user, String role) {
    return new User(
        user.name(),
        user.passwords(),
        user.roles().stream().filter(name -> !name.equals(role)).toList());
  }

  /** A cluster without an administrator could only be managed on the machines of its nodes. */
  private static Edit unlessLastAdmin(
      Users users, User user, Made made, boolean force, boolean owner) {
    boolean last =
        user.isAdmin() && users.users().values().stream().filter(User::isAdmin).count() == 1;
    return !last || (force && owner)
        ? made
        : refused(
            "user " + user.name() + " is the last user with the role " + AccessRequest.ADMIN,
            "grant the role to another user first, or add FORCE over the control socket");
  }

  private static Edit addRole(Users users, String role) {
    if (role.equals(ETCD_ADMIN)) {
      return refused(
          "the role name " + role + " is reserved",
          "etcd clients use it for " + AccessRequest.ADMIN);
    }
    return exists(users, role)
        ? refused("role " + role + " already exists", "use ROLE GRANT to give it rights")
        : new Made(users.withRole(new Role(role, List.of())), "role " + role + " added");
  }

  private static Edit removeRole(Users users, String role) {
    if (!exists(users, role)) {
      return noRole(role);
    }
    if (role.equals(AccessRequest.ADMIN)) {
      return fixed();
    }
    Users next = users.withoutRole(role);
    for (User user : users.users().values()) {
      next = next.withUser(without(user, role));
    }
    return new Made(next, "role " + role + " removed");
  }

  private static Edit changeRights(
      Users users, String name, List<AccessRight> rights, boolean add) {
    if (!exists(users, name)) {
      return noRole(name);
    }
    Role role = users.roles().get(name);
    if (role == null) {
      return fixed();
    }
    List<AccessRight> next = new ArrayList<>(role.rights());
    next.removeAll(rights);
    if (add) {
      next.addAll(rights);
    } else if (next.size() == role.rights().size()) {
      return refused(
          "role " + name + " does not have this right", "ROLE LIST shows each role's rights");
    }
    return new Made(users.withRole(new Role(name, next)), sentence(name, rights, add));
  }

  private static String sentence(String role, List<AccessRight> rights, boolean add) {
    return "role "
        + role
        + (add ? " may " : " has no longer the right to ")
        + String.join(
            " and ",
            rights.stream().map(right -> right.kind().name().toLowerCase(Locale.ROOT)).toList())
        + " "
        + Need.words(rights.getFirst().range());
  }

  private static boolean exists(Users users, String role) {
    return role.equals(AccessRequest.ADMIN) || users.roles().containsKey(role);
  }

  private static Edit fixed() {
    return refused(
        "the built-in role " + AccessRequest.ADMIN + " cannot be changed or removed",
        "it allows everything; create your own role with ROLE ADD");
  }

  private static Edit noUser(String name) {
    return refused("there is no user " + name, "USER LIST shows all users");
  }

  private static Edit noRole(String name) {
    return refused(
        "there is no role " + name, "ROLE LIST shows all roles, and ROLE ADD creates one");
  }

  private static Refused refused(String message, String hint) {
    return new Refused(Failed.of(ErrorCode.BAD_REQUEST, message, hint));
  }
}
