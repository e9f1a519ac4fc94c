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
   * @param users those that this node knows after the refusal
   */
  static Status of(AccessRequest request, Failed failed, Users users) {
    if (failed.code() != ErrorCode.BAD_REQUEST) {
      return EtcdError.of(failed);
    }
    if (request instanceof AccessRequest.AddUser add && users.user(add.user()) != null) {
      return EtcdError.USER_EXISTS.status();
    }
    if (request instanceof AccessRequest.AddRole) {
      return EtcdError.ROLE_EXISTS.status();
    }
    String name = userOf(request);
    User user = name == null ? null : users.user(name);
    if (name != null && user == null) {
      return EtcdError.USER_NOT_FOUND.status();
    }
    String role = roleOf(request);
    if (role != null && !role.equals(AccessRequest.ADMIN) && !users.roles().containsKey(role)) {
      return EtcdError.ROLE_NOT_FOUND.status();
    }
    if (request instanceof AccessRequest.RevokeRole revoke
        && user != null
        && !user.roles().contains(revoke.role())) {
      return EtcdError.ROLE_NOT_GRANTED.status();
    }
    return request instanceof AccessRequest.RevokeRights && !AccessRequest.ADMIN.equals(role)
        ? EtcdError.PERMISSION_NOT_GRANTED.status()
        : EtcdError.of(failed);
  }

  private static @Nullable String userOf(AccessRequest request) {
    if (request instanceof AccessRequest.RemoveUser remove) {
      return remove.user();
    } else if (request instanceof AccessRequest.SetPassword set) {
      return set.user();
    } else if (request instanceof AccessRequest.GrantRole grant) {
      return grant.user();
    }
    return request instanceof AccessRequest.RevokeRole revoke ? revoke.user() : null;
  }

  private static @Nullable String roleOf(AccessRequest request) {
    if (request instanceof AccessRequest.GrantRole grant) {
      return grant.role();
    } else if (request instanceof AccessRequest.RemoveRole remove) {
      return remove.role();
    } else if (request instanceof AccessRequest.GrantRights grant) {
      return grant.role();
    }
    return request instanceof AccessRequest.RevokeRights revoke ? revoke.role() : null;
  }
}
