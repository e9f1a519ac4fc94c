package org.rale.raled.etcd.service;

import io.grpc.Status;
import org.jspecify.annotations.Nullable;
import org.rale.access.Users;
import org.rale.access.Users.User;
import org.rale.request.AccessRequest;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;

/** Says in etcd's words why a change of users or roles was refused. */
final class AuthErrors {
  private AuthErrors() {}

  /**
   * Returns the status with which the refused call ends.
   *
   * @param users the users and roles that this node knows after the refusal
   */
  static Status of(AccessRequest request, Failed failed, Users users) {
    if (failed.code() != ErrorCode.BAD_REQUEST) {
      return EtcdError.of(failed);
    }
    EtcdError known =
        switch (request) {
          case AccessRequest.AddUser add ->
              users.user(add.user()) == null ? null : EtcdError.USER_EXISTS;
          case AccessRequest.AddRole _ -> EtcdError.ROLE_EXISTS;
          case AccessRequest.RemoveUser remove -> missingUser(users, remove.user());
          case AccessRequest.SetPassword set -> missingUser(users, set.user());
          case AccessRequest.RemoveRole(String role) -> missingRole(users, role);
          case AccessRequest.GrantRights grant -> missingRole(users, grant.role());
          case AccessRequest.GrantRole(String user, String role) ->
              users.user(user) == null ? EtcdError.USER_NOT_FOUND : missingRole(users, role);
          case AccessRequest.RevokeRole(String user, String role, _) ->
              missingGrant(users, user, role);
          case AccessRequest.RevokeRights revoke ->
              users.roles().containsKey(revoke.role())
                  ? EtcdError.PERMISSION_NOT_GRANTED
                  : missingRole(users, revoke.role());
          case AccessRequest.Login _,
              AccessRequest.ListUsers _,
              AccessRequest.ListRoles _,
              AccessRequest.CreateToken _,
              AccessRequest.Join _,
              AccessRequest.Rotate _,
              AccessRequest.RotationStep _ ->
              null;
        };
    return known == null ? EtcdError.of(failed) : known.status();
  }

  private static @Nullable EtcdError missingUser(Users users, String user) {
    return users.user(user) == null ? EtcdError.USER_NOT_FOUND : null;
  }

  private static @Nullable EtcdError missingRole(Users users, String role) {
    return role.equals(AccessRequest.ADMIN) || users.roles().containsKey(role)
        ? null
        : EtcdError.ROLE_NOT_FOUND;
  }

  private static @Nullable EtcdError missingGrant(Users users, String name, String role) {
    User user = users.user(name);
    if (user == null) {
      return EtcdError.USER_NOT_FOUND;
    }
    EtcdError missing = missingRole(users, role);
    return missing != null || user.roles().contains(role) ? missing : EtcdError.ROLE_NOT_GRANTED;
  }
}
