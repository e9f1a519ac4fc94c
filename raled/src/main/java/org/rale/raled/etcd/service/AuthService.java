package org.rale.raled.etcd.service;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rale.access.Edit;
import org.rale.access.Users;
import org.rale.access.Users.User;
import org.rale.dstore.KeyRange;
import org.rale.protocol.AccessNames;
import org.rale.raled.auth.Access;
import org.rale.raled.auth.Caller;
import org.rale.raled.auth.LoginResult;
import org.rale.raled.etcd.proto.AuthGrpc;
import org.rale.raled.etcd.proto.AuthRequest;
import org.rale.raled.etcd.proto.AuthResponse;
import org.rale.raled.etcd.proto.AuthRoleAddRequest;
import org.rale.raled.etcd.proto.AuthRoleGetResponse;
import org.rale.raled.etcd.proto.AuthRoleGrantPermissionRequest;
import org.rale.raled.etcd.proto.AuthRoleRequest;
import org.rale.raled.etcd.proto.AuthRoleRevokePermissionRequest;
import org.rale.raled.etcd.proto.AuthRolesResponse;
import org.rale.raled.etcd.proto.AuthStatusRequest;
import org.rale.raled.etcd.proto.AuthStatusResponse;
import org.rale.raled.etcd.proto.AuthUserAddRequest;
import org.rale.raled.etcd.proto.AuthUserChangePasswordRequest;
import org.rale.raled.etcd.proto.AuthUserGrantRoleRequest;
import org.rale.raled.etcd.proto.AuthUserListResponse;
import org.rale.raled.etcd.proto.AuthUserRequest;
import org.rale.raled.etcd.proto.AuthUserRevokeRoleRequest;
import org.rale.raled.etcd.proto.AuthenticateRequest;
import org.rale.raled.etcd.proto.AuthenticateResponse;
import org.rale.raled.session.Client;
import org.rale.raled.session.ClientSession;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.AccessRight;
import org.rale.request.ErrorCode;
import org.rale.request.Limits;
import org.rale.request.Response.Failed;
import org.rale.request.Secret;

/** Users, roles and tokens. etcd's role {@code root} is the role {@code admin} here. */
public final class AuthService extends AuthGrpc.AuthImplBase {
  private final EtcdNode node;
  private final Access access;

  public AuthService(EtcdNode node, Access access) {
    this.node = node;
    this.access = access;
  }

  /**
   * Where no login is required, a wrong password is not an error: clients go on without a token, as
   * they do at an etcd without users.
   */
  @Override
  public void authenticate(AuthenticateRequest request, StreamObserver<AuthenticateResponse> call) {
    ClientSession session = CurrentClient.get().session();
    boolean required = session.authenticator().isLoginRequired();
    if (!required && access.users().user(request.getName()) == null) {
      call.onError(EtcdError.AUTH_NOT_ENABLED.exception());
      return;
    }
    session
        .authenticator()
        .checkPassword(
            new AccessRequest.Login(request.getName(), new Secret(request.getPassword())),
            result -> session.execute(() -> loggedIn(result, required, call)));
  }

  private void loggedIn(
      LoginResult result, boolean required, StreamObserver<AuthenticateResponse> call) {
    switch (result) {
      case LoginResult.Accepted(Caller.User caller) -> {
        String token = access.token(caller);
        EtcdNode.answer(
            AuthenticateResponse.newBuilder().setHeader(node.header()).setToken(token).build(),
            call);
      }
      case LoginResult.Refused(Failed failure) -> {
        EtcdError wrong = required ? EtcdError.AUTH_FAILED : EtcdError.AUTH_NOT_ENABLED;
        Status status =
            failure.code() == ErrorCode.FORBIDDEN ? wrong.status() : EtcdError.of(failure);
        call.onError(status.asRuntimeException());
      }
    }
  }

  @Override
  public void authStatus(AuthStatusRequest request, StreamObserver<AuthStatusResponse> call) {
    EtcdNode.answer(
        AuthStatusResponse.newBuilder()
            .setHeader(node.header())
            .setEnabled(CurrentClient.get().session().authenticator().isLoginRequired())
            .setAuthRevision(access.revision())
            .build(),
        call);
  }

  @Override
  public void authEnable(AuthRequest request, StreamObserver<AuthResponse> call) {
    set(/* on= */ true, call);
  }

  @Override
  public void authDisable(AuthRequest request, StreamObserver<AuthResponse> call) {
    set(/* on= */ false, call);
  }

  private void set(boolean on, StreamObserver<AuthResponse> call) {
    if (access.isRequiredOfAll() == on) {
      EtcdNode.answer(done(), call);
    } else {
      call.onError(
          Status.FAILED_PRECONDITION
              .withDescription(
                  "the configuration decides this: set require_auth = "
                      + on
                      + " in raled.conf of each node, and reload it")
              .asRuntimeException());
    }
  }

  private AuthResponse done() {
    return AuthResponse.newBuilder().setHeader(node.header()).build();
  }

  @Override
  public void userAdd(AuthUserAddRequest request, StreamObserver<AuthResponse> call) {
    change(
        () ->
            new AccessRequest.AddUser(
                name(request.getName()),
                request.getOptions().getNoPassword() ? null : password(request.getPassword()),
                null),
        call);
  }

  @Override
  public void userDelete(AuthUserRequest request, StreamObserver<AuthResponse> call) {
    change(() -> new AccessRequest.RemoveUser(request.getName(), false), call);
  }

  @Override
  public void userChangePassword(
      AuthUserChangePasswordRequest request, StreamObserver<AuthResponse> call) {
    change(
        () ->
            new AccessRequest.SetPassword(
                request.getName(), password(request.getPassword()), false),
        call);
  }

  @Override
  public void userGrantRole(AuthUserGrantRoleRequest request, StreamObserver<AuthResponse> call) {
    change(() -> new AccessRequest.GrantRole(request.getUser(), own(request.getRole())), call);
  }

  @Override
  public void userRevokeRole(AuthUserRevokeRoleRequest request, StreamObserver<AuthResponse> call) {
    change(
        () -> new AccessRequest.RevokeRole(request.getName(), own(request.getRole()), false), call);
  }

  @Override
  public void roleAdd(AuthRoleAddRequest request, StreamObserver<AuthResponse> call) {
    if (request.getName().equals(Edit.ETCD_ADMIN)) {
      confirmRoot(call);
    } else {
      change(() -> new AccessRequest.AddRole(name(request.getName())), call);
    }
  }

  /**
   * Playbooks for etcd add the role root and grant it permissions. Here it always exists and allows
   * everything, so only the caller's right to do so is checked.
   */
  private void confirmRoot(StreamObserver<AuthResponse> call) {
    submit(new AccessRequest.ListRoles(), _ -> done(), call);
  }

  @Override
  public void roleDelete(AuthRoleRequest request, StreamObserver<AuthResponse> call) {
    change(() -> new AccessRequest.RemoveRole(own(request.getRole())), call);
  }

  /** A permission replaces the one that the role had on the same keys. */
  @Override
  public void roleGrantPermission(
      AuthRoleGrantPermissionRequest request, StreamObserver<AuthResponse> call) {
    EtcdError.guard(
        call,
        () -> {
          String role = own(request.getName());
          KeyRange range =
              PermissionCodec.range(request.getPerm().getKey(), request.getPerm().getRangeEnd());
          List<AccessRight> granted =
              PermissionCodec.rights(request.getPerm().getPermType(), range);
          if (request.getName().equals(Edit.ETCD_ADMIN)) {
            confirmRoot(call);
            return;
          }
          // The list brings this node up to date with the role's rights.
          submit(new AccessRequest.ListRoles(), call, _ -> replace(role, range, granted, call));
        });
  }

  private void replace(
      String role, KeyRange range, List<AccessRight> granted, StreamObserver<AuthResponse> call) {
    Users.Role now = access.users().roles().get(role);
    List<AccessRight> others = new ArrayList<>(PermissionCodec.both(range));
    others.removeAll(granted);
    others.retainAll(now == null ? List.of() : now.rights());
    AccessRequest grant = new AccessRequest.GrantRights(role, granted);
    if (others.isEmpty()) {
      submit(grant, done -> done(), call);
    } else {
      submit(
          new AccessRequest.RevokeRights(role, others),
          call,
          _ -> submit(grant, done -> done(), call));
    }
  }

  @Override
  public void roleRevokePermission(
      AuthRoleRevokePermissionRequest request, StreamObserver<AuthResponse> call) {
    change(
        () ->
            new AccessRequest.RevokeRights(
                own(request.getRole()),
                PermissionCodec.both(
                    PermissionCodec.range(request.getKey(), request.getRangeEnd()))),
        call);
  }

  /** Users may look at themselves. */
  @Override
  public void userGet(AuthUserRequest request, StreamObserver<AuthRolesResponse> call) {
    User self = self();
    if (self != null && self.name().equals(request.getName())) {
      EtcdNode.answer(roles(self.roles()), call);
      return;
    }
    submit(
        new AccessRequest.ListUsers(),
        response ->
            ((AccessResponse.Users) response)
                .users().stream()
                    .filter(user -> user.name().equals(request.getName()))
                    .map(user -> roles(user.roles()))
                    .findFirst()
                    .orElseThrow(EtcdError.USER_NOT_FOUND::exception),
        call);
  }

  @Override
  public void userList(AuthRequest request, StreamObserver<AuthUserListResponse> call) {
    submit(
        new AccessRequest.ListUsers(),
        response ->
            AuthUserListResponse.newBuilder()
                .setHeader(node.header())
                .addAllUsers(
                    ((AccessResponse.Users) response)
                        .users().stream().map(AccessResponse.User::name).toList())
                .build(),
        call);
  }

  /** Users may look at their roles. */
  @Override
  public void roleGet(AuthRoleRequest request, StreamObserver<AuthRoleGetResponse> call) {
    String name = own(request.getRole());
    User self = self();
    Users.Role role = access.users().roles().get(name);
    if (self != null && self.roles().contains(name) && role != null) {
      EtcdNode.answer(rights(role.rights()), call);
      return;
    }
    submit(
        new AccessRequest.ListRoles(),
        response ->
            ((AccessResponse.Roles) response)
                .roles().stream()
                    .filter(each -> each.name().equals(name))
                    .map(each -> rights(each.rights()))
                    .findFirst()
                    .orElseThrow(EtcdError.ROLE_NOT_FOUND::exception),
        call);
  }

  @Override
  public void roleList(AuthRequest request, StreamObserver<AuthRolesResponse> call) {
    submit(
        new AccessRequest.ListRoles(),
        response ->
            roles(
                ((AccessResponse.Roles) response)
                    .roles().stream().map(AccessResponse.Role::name).toList()),
        call);
  }

  private @Nullable User self() {
    return CurrentClient.get().caller() instanceof Caller.User caller
        ? access.users().user(caller.name())
        : null;
  }

  private AuthRolesResponse roles(List<String> names) {
    return AuthRolesResponse.newBuilder()
        .setHeader(node.header())
        .addAllRoles(
            names.stream()
                .map(name -> name.equals(AccessRequest.ADMIN) ? Edit.ETCD_ADMIN : name)
                .toList())
        .build();
  }

  private AuthRoleGetResponse rights(List<AccessRight> rights) {
    return AuthRoleGetResponse.newBuilder()
        .setHeader(node.header())
        .addAllPerm(PermissionCodec.of(rights))
        .build();
  }

  private void change(Supplier<AccessRequest> request, StreamObserver<AuthResponse> call) {
    EtcdError.guard(call, () -> submit(request.get(), done -> done(), call));
  }

  private <A> void submit(
      AccessRequest request, Function<AccessResponse, A> answer, StreamObserver<A> call) {
    submit(
        request,
        call,
        response -> EtcdError.guard(call, () -> EtcdNode.answer(answer.apply(response), call)));
  }

  /** Ends the call if the request is refused. */
  private void submit(
      AccessRequest request, StreamObserver<?> call, Consumer<AccessResponse> then) {
    Client client = CurrentClient.get();
    client
        .session()
        .submit(
            client.caller(),
            request,
            EtcdNode.timeLeftMs(),
            EtcdNode.<AccessResponse>inContext(response -> {
              if (response instanceof AccessResponse.Refused refused) {
                call.onError(
                    AuthErrors.of(request, refused.failure(), access.users()).asRuntimeException());
              } else {
                then.accept(response);
              }
            }));
  }

  private static String own(String role) {
    return role.equals(Edit.ETCD_ADMIN) ? AccessRequest.ADMIN : role;
  }

  private static String name(String name) {
    if (name.isEmpty()) {
      throw EtcdError.USER_EMPTY.exception();
    }
    String fault = AccessNames.fault(name);
    if (fault != null) {
      throw Status.INVALID_ARGUMENT
          .withDescription("the name " + fault + ": " + AccessNames.RULE)
          .asRuntimeException();
    }
    return name;
  }

  private static Secret password(String text) {
    if (text.isEmpty() || text.length() > Limits.MAX_PASSWORD_CHARS) {
      throw Status.INVALID_ARGUMENT
          .withDescription("a password has 1 to " + Limits.MAX_PASSWORD_CHARS + " characters")
          .asRuntimeException();
    }
    return new Secret(text);
  }
}
