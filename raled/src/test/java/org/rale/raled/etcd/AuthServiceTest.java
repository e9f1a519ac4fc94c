package org.rale.raled.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.rale.bytes.Bytes;
import org.rale.dstore.StoreLimits;
import org.rale.raled.auth.Access;
import org.rale.raled.auth.Caller;
import org.rale.raled.auth.CheapHashes;
import org.rale.raled.etcd.proto.AuthGrpc;
import org.rale.raled.etcd.proto.AuthRequest;
import org.rale.raled.etcd.proto.AuthRoleAddRequest;
import org.rale.raled.etcd.proto.AuthRoleGrantPermissionRequest;
import org.rale.raled.etcd.proto.AuthRoleRequest;
import org.rale.raled.etcd.proto.AuthRoleRevokePermissionRequest;
import org.rale.raled.etcd.proto.AuthStatusRequest;
import org.rale.raled.etcd.proto.AuthUserAddRequest;
import org.rale.raled.etcd.proto.AuthUserChangePasswordRequest;
import org.rale.raled.etcd.proto.AuthUserGrantRoleRequest;
import org.rale.raled.etcd.proto.AuthUserRequest;
import org.rale.raled.etcd.proto.AuthUserRevokeRoleRequest;
import org.rale.raled.etcd.proto.AuthenticateRequest;
import org.rale.raled.etcd.proto.ClusterGrpc;
import org.rale.raled.etcd.proto.DeleteRangeRequest;
import org.rale.raled.etcd.proto.KVGrpc;
import org.rale.raled.etcd.proto.LeaseGrantRequest;
import org.rale.raled.etcd.proto.LeaseGrpc;
import org.rale.raled.etcd.proto.MaintenanceGrpc;
import org.rale.raled.etcd.proto.MemberListRequest;
import org.rale.raled.etcd.proto.Permission;
import org.rale.raled.etcd.proto.PutRequest;
import org.rale.raled.etcd.proto.RangeRequest;
import org.rale.raled.etcd.proto.RequestOp;
import org.rale.raled.etcd.proto.SnapshotRequest;
import org.rale.raled.etcd.proto.TxnRequest;
import org.rale.raled.etcd.proto.TxnResponse;
import org.rale.raled.etcd.proto.WatchCreateRequest;
import org.rale.raled.etcd.proto.WatchGrpc;
import org.rale.raled.etcd.proto.WatchRequest;
import org.rale.raled.etcd.proto.WatchResponse;
import org.rale.raled.io.RequestHandler;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.AccessRight;

/** Users, roles and tokens, as clients of etcd know them. */
@ExtendWith(CheapHashes.class)
@Tag("slow")
class AuthServiceTest {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  @TempDir Path directory;
  private LiveNode node;
  private AuthGrpc.AuthBlockingStub admin;

  @BeforeEach
  void start() throws Exception {
    node = new LiveNode(directory);
    AuthGrpc.AuthBlockingStub anybody = AuthGrpc.newBlockingStub(node.channel);
    anybody.userAdd(user("root", "r1"));
    anybody.userGrantRole(grant("root", "root"));
    anybody.userAdd(user("bob", "b1"));
    anybody.roleAdd(AuthRoleAddRequest.newBuilder().setName("app").build());
    anybody.userGrantRole(grant("bob", "app"));
    node.server.access.require(true);
    admin = AuthGrpc.newBlockingStub(as("root", "r1"));
    permit(Permission.Type.READWRITE);
  }

  @AfterEach
  void stop() throws Exception {
    node.close();
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static AuthUserAddRequest user(String name, String password) {
    return AuthUserAddRequest.newBuilder().setName(name).setPassword(password).build();
  }

  private static AuthUserGrantRoleRequest grant(String user, String role) {
    return AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build();
  }

  /** Lets the role app do this with keys that begin with "k". */
  private void permit(Permission.Type type) {
    admin.roleGrantPermission(
        AuthRoleGrantPermissionRequest.newBuilder()
            .setName("app")
            .setPerm(
                Permission.newBuilder().setPermType(type).setKey(text("k")).setRangeEnd(text("l")))
            .build());
  }

  private String token(String user, String password) {
    return AuthGrpc.newBlockingStub(node.channel)
        .authenticate(AuthenticateRequest.newBuilder().setName(user).setPassword(password).build())
        .getToken();
  }

  private Channel as(String user, String password) {
    return with(token(user, password));
  }

  private Channel with(String token) {
    Metadata headers = new Metadata();
    headers.put(TOKEN, token);
    return ClientInterceptors.intercept(
        node.channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static void put(Channel channel, String key) {
    KVGrpc.newBlockingStub(channel)
        .put(PutRequest.newBuilder().setKey(text(key)).setValue(text("v")).build());
  }

  private static void range(Channel channel, String from, String end) {
    KVGrpc.newBlockingStub(channel)
        .range(RangeRequest.newBuilder().setKey(text(from)).setRangeEnd(text(end)).build());
  }

  @Test
  void userDeletesNoPgConfigKeyWithAnyRange() {
    admin.roleGrantPermission(
        AuthRoleGrantPermissionRequest.newBuilder()
            .setName("app")
            .setPerm(
                Permission.newBuilder()
                    .setPermType(Permission.Type.READWRITE)
                    .setKey(text("\0"))
                    .setRangeEnd(text("\0")))
            .build());
    Channel root = as("root", "r1");
    KVGrpc.KVBlockingStub bob = KVGrpc.newBlockingStub(as("bob", "b1"));
    put(root, "a");
    assertThat(bob.deleteRange(deletion("\0", "\0").setPrevKv(true).build()).getPrevKvsCount())
        .isEqualTo(1);

    put(root, "a");
    put(root, "pg-config/main/current");
    TxnRequest narrow = txn(deletion("a", "pg-config/b"));
    TxnRequest wide = txn(deletion("b", "q"));
    TxnRequest deepest = wide;
    for (int depth = 1; depth < StoreLimits.MAX_NESTED_DEPTH; depth++) {
      deepest = TxnRequest.newBuilder().addSuccess(step(deepest)).build();
    }
    for (TxnRequest refused :
        List.of(
            txn(deletion("\0", "\0")),
            txn(deletion("a", "pg-config/main/current\0")),
            narrow.toBuilder().addSuccess(step(wide)).build(),
            wide.toBuilder().addFailure(step(narrow)).build(),
            narrow.toBuilder().addFailure(step(wide)).build(),
            deepest)) {
      fails(() -> bob.txn(refused), Status.Code.PERMISSION_DENIED, "etcdserver: permission denied");
    }
    fails(
        () -> bob.deleteRange(deletion("\0", "\0").build()),
        Status.Code.PERMISSION_DENIED,
        "etcdserver: permission denied");

    RequestOp.Builder readAll =
        RequestOp.newBuilder()
            .setRequestRange(RangeRequest.newBuilder().setKey(text("\0")).setRangeEnd(text("\0")));
    TxnResponse done = bob.txn(narrow.toBuilder().addSuccess(readAll).build());
    assertThat(done.getResponses(0).getResponseDeleteRange().getDeleted()).isEqualTo(1);
    assertThat(done.getResponses(1).getResponseRange().getCount()).isEqualTo(1);
  }

  private static DeleteRangeRequest.Builder deletion(String from, String end) {
    return DeleteRangeRequest.newBuilder().setKey(text(from)).setRangeEnd(text(end));
  }

  private static TxnRequest txn(DeleteRangeRequest.Builder deletion) {
    return TxnRequest.newBuilder()
        .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(deletion))
        .build();
  }

  private static RequestOp step(TxnRequest nested) {
    return RequestOp.newBuilder().setRequestTxn(nested).build();
  }

  private static void fails(ThrowingCallable call, Status.Code code, String text) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            e -> {
              assertThat(e.getStatus().getCode()).isEqualTo(code);
              assertThat(e.getStatus().getDescription()).isEqualTo(text);
            });
  }

  @Test
  void aUserMayDoWhatItsPermissionsSay() {
    Channel bob = as("bob", "b1");
    put(bob, "k1");
    range(bob, "k", "l");
    fails(() -> put(bob, "x"), Status.Code.PERMISSION_DENIED, "etcdserver: permission denied");
    fails(
        () -> range(bob, "\0", "\0"),
        Status.Code.PERMISSION_DENIED,
        "etcdserver: permission denied");
    fails(
        () -> AuthGrpc.newBlockingStub(bob).userList(AuthRequest.getDefaultInstance()),
        Status.Code.PERMISSION_DENIED,
        "etcdserver: permission denied");
  }

  @Test
  void authenticationErrorsMatchThoseThatMakeEtcdClientsLogInAgain() {
    fails(
        () -> put(node.channel, "k1"),
        Status.Code.INVALID_ARGUMENT,
        "etcdserver: user name is empty");
    fails(
        () -> put(with("a.b.c"), "k1"),
        Status.Code.UNAUTHENTICATED,
        "etcdserver: invalid auth token");
    fails(
        () -> token("bob", "wrong"),
        Status.Code.INVALID_ARGUMENT,
        "etcdserver: authentication failed, invalid user ID or password");
    Channel bob = as("bob", "b1");
    admin.userChangePassword(
        AuthUserChangePasswordRequest.newBuilder().setName("bob").setPassword("b2").build());
    fails(() -> put(bob, "k1"), Status.Code.UNAUTHENTICATED, "etcdserver: invalid auth token");
    put(as("bob", "b2"), "k1");
  }

  @Test
  void grantOnTheSameKeyRangeReplacesTheEarlierPermission() {
    Channel bob = as("bob", "b1");
    permit(Permission.Type.READ);
    range(bob, "k", "l");
    fails(() -> put(bob, "k1"), Status.Code.PERMISSION_DENIED, "etcdserver: permission denied");
    AuthRoleRequest app = AuthRoleRequest.newBuilder().setRole("app").build();
    assertThat(AuthGrpc.newBlockingStub(bob).roleGet(app).getPermList())
        .containsExactly(Permission.newBuilder().setKey(text("k")).setRangeEnd(text("l")).build());
    AuthRoleRevokePermissionRequest revoke =
        AuthRoleRevokePermissionRequest.newBuilder()
            .setRole("app")
            .setKey(text("k"))
            .setRangeEnd(text("l"))
            .build();
    admin.roleRevokePermission(revoke);
    fails(
        () -> range(bob, "k", "l"), Status.Code.PERMISSION_DENIED, "etcdserver: permission denied");
    fails(
        () -> admin.roleRevokePermission(revoke),
        Status.Code.FAILED_PRECONDITION,
        "etcdserver: permission is not granted to the role");
  }

  @Test
  void readGrantReplacesWritePermissionGrantedAtAnotherNode() throws Exception {
    permit(Permission.Type.READ);
    RequestHandler cluster = (request, timeoutMs, reply) -> reply.accept(node.carryOut(request));
    try (Access other = new Access(cluster, () -> 0, /* required= */ true, "")) {
      CompletableFuture<AccessResponse> granted = new CompletableFuture<>();
      AccessRight write = new AccessRight(AccessRight.Kind.WRITE, Bytes.utf8("k"));
      AccessRequest grant = new AccessRequest.GrantRights("app", List.of(write));
      other.administer(Caller.OWNER, new EmbeddedChannel(), grant, 20_000, granted::complete);
      assertThat(granted.get()).isInstanceOf(AccessResponse.Done.class);
    }
    permit(Permission.Type.READ);
    Channel bob = as("bob", "b1");
    fails(() -> put(bob, "k1"), Status.Code.PERMISSION_DENIED, "etcdserver: permission denied");
  }

  private Permission permit(String role, String key, String end) {
    Permission permission =
        Permission.newBuilder()
            .setPermType(Permission.Type.READWRITE)
            .setKey(text(key))
            .setRangeEnd(text(end))
            .build();
    admin.roleGrantPermission(
        AuthRoleGrantPermissionRequest.newBuilder().setName(role).setPerm(permission).build());
    return permission;
  }

  private static void isDenied(ThrowingCallable call) {
    fails(call, Status.Code.PERMISSION_DENIED, "etcdserver: permission denied");
  }

  @Test
  void aPermissionMayBeOnOneKeyOrAnyRange() throws Exception {
    Channel bob = as("bob", "b1");
    List<Permission> granted =
        List.of(permit("app", "a", ""), permit("app", "l", "m5"), permit("app", "x", "\0"));

    for (String key : List.of("a", "m4", "z")) {
      put(bob, key);
    }
    range(bob, "k", "m5");
    isDenied(() -> put(bob, "a1"));
    isDenied(() -> put(bob, "m5"));
    isDenied(() -> range(bob, "a", "b"));
    isDenied(() -> range(bob, "k", "\0"));
    assertThat(first(bob, watch("a", "")).getCanceled()).isFalse();
    assertThat(first(bob, watch("a", "b")).getCanceled()).isTrue();
    assertThat(admin.roleGet(AuthRoleRequest.newBuilder().setRole("app").build()).getPermList())
        .containsAll(granted);

    admin.roleRevokePermission(
        AuthRoleRevokePermissionRequest.newBuilder().setRole("app").setKey(text("a")).build());
    isDenied(() -> put(bob, "a"));
    fails(
        () -> permit("app", "b", "a"),
        Status.Code.INVALID_ARGUMENT,
        "etcdserver: invalid auth management");
  }

  private static WatchResponse first(Channel channel, WatchRequest request) throws Exception {
    var call = WatchGrpc.newBlockingV2Stub(channel).watch();
    call.write(request);
    return call.read();
  }

  @Test
  void onlyAnAdministratorMayAddTheRootRoleOrTakeSnapshots() {
    AuthRoleAddRequest root = AuthRoleAddRequest.newBuilder().setName("root").build();
    SnapshotRequest snapshot = SnapshotRequest.getDefaultInstance();
    permit("app", "\0", "\0");
    Channel bob = as("bob", "b1");

    admin.roleAdd(root);
    permit("root", "/", "0");
    assertThat(
            MaintenanceGrpc.newBlockingStub(as("root", "r1")).snapshot(snapshot).next().getBlob())
        .isNotEmpty();

    isDenied(() -> AuthGrpc.newBlockingStub(bob).roleAdd(root));
    isDenied(() -> MaintenanceGrpc.newBlockingStub(bob).snapshot(snapshot).next());
  }

  @Test
  void usersAndRolesAreListedAndRemoved() {
    assertThat(admin.userList(AuthRequest.getDefaultInstance()).getUsersList())
        .containsExactly("bob", "root");
    assertThat(admin.roleList(AuthRequest.getDefaultInstance()).getRolesList())
        .containsExactly("root", "app");
    AuthUserRequest bob = AuthUserRequest.newBuilder().setName("bob").build();
    assertThat(admin.userGet(bob).getRolesList()).containsExactly("app");
    assertThat(AuthGrpc.newBlockingStub(as("bob", "b1")).userGet(bob).getRolesList())
        .containsExactly("app");
    admin.userRevokeRole(
        AuthUserRevokeRoleRequest.newBuilder().setName("bob").setRole("app").build());
    assertThat(admin.userGet(bob).getRolesList()).isEmpty();
    admin.roleDelete(AuthRoleRequest.newBuilder().setRole("app").build());
    admin.userDelete(bob);
    assertThat(admin.userList(AuthRequest.getDefaultInstance()).getUsersList())
        .containsExactly("root");
  }

  @Test
  void errorMessagesMatchEtcd() {
    Status.Code code = Status.Code.FAILED_PRECONDITION;
    fails(() -> admin.userAdd(user("bob", "x")), code, "etcdserver: user name already exists");
    fails(
        () -> admin.roleAdd(AuthRoleAddRequest.newBuilder().setName("app").build()),
        code,
        "etcdserver: role name already exists");
    fails(
        () -> admin.userDelete(AuthUserRequest.newBuilder().setName("eve").build()),
        code,
        "etcdserver: user name not found");
    fails(
        () -> admin.userGet(AuthUserRequest.newBuilder().setName("eve").build()),
        code,
        "etcdserver: user name not found");
    fails(() -> admin.userGrantRole(grant("bob", "no")), code, "etcdserver: role name not found");
    fails(
        () ->
            admin.userRevokeRole(
                AuthUserRevokeRoleRequest.newBuilder().setName("bob").setRole("root").build()),
        code,
        "etcdserver: role is not granted to the user");
  }

  @Test
  void requireAuthSettingDecidesWhetherAuthIsEnabled() {
    assertThat(admin.authStatus(AuthStatusRequest.getDefaultInstance()).getEnabled()).isTrue();
    admin.authEnable(AuthRequest.getDefaultInstance());
    assertThatThrownBy(() -> admin.authDisable(AuthRequest.getDefaultInstance()))
        .hasMessageContaining("set require_auth = false in raled.conf of each node");
    node.server.access.require(false);
    put(node.channel, "x");
    fails(
        () -> token("bob", "wrong"),
        Status.Code.FAILED_PRECONDITION,
        "etcdserver: authentication is not enabled");
    assertThat(token("bob", "b1")).isNotEmpty();
  }

  @Test
  void watchIsCanceledIfReadPermissionIsMissingOrRevoked() throws Exception {
    BlockingQueue<WatchResponse> messages = new LinkedBlockingQueue<>();
    StreamObserver<WatchRequest> watches =
        WatchGrpc.newStub(as("bob", "b1"))
            .watch(
                new StreamObserver<>() {
                  @Override
                  public void onNext(WatchResponse message) {
                    messages.add(message);
                  }

                  @Override
                  public void onError(Throwable failure) {}

                  @Override
                  public void onCompleted() {}
                });
    watches.onNext(watch("x", ""));
    WatchResponse refused = messages.poll(20, TimeUnit.SECONDS);
    assertThat(refused.getCreated() && refused.getCanceled()).isTrue();
    assertThat(refused.getCancelReason())
        .isEqualTo("rpc error: code = PermissionDenied desc = etcdserver: permission denied");
    watches.onNext(watch("k0", "l"));
    assertThat(messages.poll(20, TimeUnit.SECONDS).getCanceled()).isFalse();
    put(as("bob", "b1"), "k1");
    assertThat(messages.poll(20, TimeUnit.SECONDS).getEvents(0).getKv().getKey())
        .isEqualTo(text("k1"));
    // A right that is taken away ends the watch that needs it.
    admin.roleDelete(AuthRoleRequest.newBuilder().setRole("app").build());
    put(as("root", "r1"), "k2");
    WatchResponse next = messages.poll(20, TimeUnit.SECONDS);
    while (!next.getCanceled()) {
      next = messages.poll(20, TimeUnit.SECONDS);
    }
    assertThat(next.getCancelReason()).endsWith("etcdserver: permission denied");
  }

  private static WatchRequest watch(String key, String end) {
    return WatchRequest.newBuilder()
        .setCreateRequest(WatchCreateRequest.newBuilder().setKey(text(key)).setRangeEnd(text(end)))
        .build();
  }

  @Test
  void memberListNeedsNoLogin() {
    assertThat(
            ClusterGrpc.newBlockingStub(node.channel)
                .memberList(MemberListRequest.newBuilder().setLinearizable(true).build())
                .getMembersCount())
        .isEqualTo(1);
  }

  /** Patroni gives up its primary if this fails, but logs in when something else does. */
  @Test
  void leaseKeepAliveWorksWithoutLoginDuringGracePeriodButGrantDoesNot() throws Exception {
    long lease =
        LeaseGrpc.newBlockingStub(as("bob", "b1"))
            .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(30).build())
            .getID();
    assertThat(node.server.post("/v3/lease/keepalive", "{\"ID\":" + lease + "}"))
        .startsWith("200 ")
        .contains("\"TTL\":\"30\"");
    assertThat(node.server.post("/v3/lease/grant", "{\"TTL\":30}"))
        .isEqualTo(
            "400 {\"error\":\"etcdserver: user name is empty\","
                + "\"message\":\"etcdserver: user name is empty\",\"code\":3}");
  }
}
