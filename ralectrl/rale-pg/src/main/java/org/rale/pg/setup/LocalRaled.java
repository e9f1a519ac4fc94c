package org.rale.pg.setup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Text;
import org.rale.bytes.Bytes;
import org.rale.client.config.NodeConfiguration;
import org.rale.client.connection.AccessClient;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.connection.SingleServerClient;
import org.rale.client.output.Failure;
import org.rale.pg.config.StoreSettings;
import org.rale.pg.host.Disk;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.ConfigurationStore;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.AccessRight;
import org.rale.request.Enrollment;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Secret;

/** This machine's raled, reached through its control socket, which needs no login. */
final class LocalRaled implements ClusterStore.Channel, AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** A new user's password must be hashed, which an overloaded machine does very slowly. */
  private static final Duration ACCESS_TIMEOUT = Duration.ofMinutes(3);

  final NodeInfo self;
  final List<NodeInfo> members;
  final Enrollment enrollment;
  private final NodeConfiguration configuration;
  private final SingleServerClient client;
  private final Path workingDirectory;
  private final boolean requiresLogin;

  LocalRaled(NodeConfiguration configuration) throws Failure {
    this.configuration = configuration;
    client = new SingleServerClient(configuration.socket(), ConnectionSecurity.OPEN, TIMEOUT);
    Map<String, String> status;
    try {
      status = status();
      members = client.ask(new Request.ListNodes()).as(Response.Nodes.class).nodes();
    } catch (Failure e) {
      throw Failure.failed(
              "the raled of %s does not answer".formatted(configuration.file()),
              "Run this as root, after ralectrl INIT or ralectrl JOIN; see systemctl status raled.")
          .with(e.details());
    }
    enrollment = Enrollment.of(status);
    requiresLogin = "true".equals(status.get("require_auth"));
    long id = Text.number(status.getOrDefault("node_id", ""));
    self =
        members.stream()
            .filter(member -> member.id() == id)
            .findAny()
            .orElseThrow(() ->
                Failure.failed(
                    "this machine's raled is not a member of a cluster",
                    "Run ralectrl INIT, JOIN or ADD first."));
    workingDirectory =
        Disk.real(Path.of("/proc/" + Text.number(status.getOrDefault("pid", "")) + "/cwd"));
  }

  /** Returns the fields of STATUS as they are now. */
  Map<String, String> status() throws Failure {
    return client.ask(new Request.Status()).as(Response.StatusReport.class).values();
  }

  /** The set-up sends only requests that may be repeated. */
  @Override
  public Response ask(Request request) throws Failure {
    return client.ask(request).response();
  }

  boolean requiresLogin() {
    return requiresLogin;
  }

  Path socket() {
    return configuration.socket().path();
  }

  /** Returns the settings with which an administrator reaches the store through this socket. */
  StoreSettings asStore() {
    return new StoreSettings(List.of("unix:" + socket().toAbsolutePath()), null, null);
  }

  /** Lets a role read the shared configuration, if it exists. Returns whether that is new. */
  boolean shareConfigurationWith(String role, String cluster) throws Failure {

    AccessRight read =
        new AccessRight(AccessRight.Kind.READ, Bytes.utf8(ConfigurationStore.prefix(cluster)));
    return rights(role) != null
        && ensure(
            new AccessRequest.GrantRights(role, List.of(read)),
            () -> Objects.requireNonNullElse(rights(role), List.<AccessRight>of()).contains(read));
  }

  String bindIp() {
    return configuration.bindIp();
  }

  boolean hasTls() {
    return configuration.tls();
  }

  Path caFile() {
    return workingDirectory.resolve(configuration.caFile()).normalize();
  }

  /** Returns the directory in which rale-certificates can sign; null if this node has none. */
  @Nullable Path authority() {
    Path key = workingDirectory.resolve(configuration.caKeyFile()).normalize();
    return key.endsWith("ca.key") && Files.exists(key) ? key.getParent() : null;
  }

  /** Returns the user that raled runs as. */
  Account account() throws Failure {
    Path socket = configuration.socket().path();
    try {
      return Account.named(Files.getOwner(socket, LinkOption.NOFOLLOW_LINKS).getName());
    } catch (IOException e) {
      throw Failure.failed(socket + " has disappeared", "Start raled, and run this again.");
    }
  }

  /**
   * Makes a user with a role that may read and write the keys of one cluster.
   *
   * @param password null if the user logs in with a certificate
   * @return whether anything was changed
   */
  boolean admit(String user, @Nullable Secret password, String role, String cluster)
      throws Failure {
    Bytes prefix = Bytes.utf8(ClusterStore.prefix(cluster));
    List<AccessRight> rights =
        List.of(
            new AccessRight(AccessRight.Kind.READ, prefix),
            new AccessRight(AccessRight.Kind.WRITE, prefix));
    boolean changed = ensure(new AccessRequest.AddRole(role), () -> rights(role) != null);
    changed |=
        ensure(
            new AccessRequest.GrantRights(role, rights),
            () ->
                Objects.requireNonNullElse(rights(role), List.<AccessRight>of())
                    .containsAll(rights));
    changed |= shareConfigurationWith(role, cluster);
    changed |= ensure(new AccessRequest.AddUser(user, password, role), () -> roles(user) != null);
    changed |=
        ensure(
            new AccessRequest.GrantRole(user, role),
            () -> Objects.requireNonNullElse(roles(user), List.<String>of()).contains(role));
    return changed;
  }

  private interface Condition {
    boolean holds() throws Failure;
  }

  /** Returns whether the request was needed. Another server's set-up may send it too. */
  private boolean ensure(AccessRequest request, Condition done) throws Failure {
    if (done.holds()) {
      return false;
    }
    try {
      access(request);
    } catch (Failure e) {
      if (!done.holds()) {
        throw e;
      }
    }
    return true;
  }

  private @Nullable List<AccessRight> rights(String role) throws Failure {
    return ((AccessResponse.Roles) access(new AccessRequest.ListRoles()))
        .roles().stream()
            .filter(each -> each.name().equals(role))
            .map(AccessResponse.Role::rights)
            .findAny()
            .orElse(null);
  }

  private @Nullable List<String> roles(String user) throws Failure {
    return ((AccessResponse.Users) access(new AccessRequest.ListUsers()))
        .users().stream()
            .filter(each -> each.name().equals(user))
            .map(AccessResponse.User::roles)
            .findAny()
            .orElse(null);
  }

  private AccessResponse access(AccessRequest request) throws Failure {
    return new AccessClient(
            List.of(configuration.socket()), ConnectionSecurity.OPEN, ACCESS_TIMEOUT)
        .ask(request)
        .response();
  }

  @Override
  public void close() {
    client.close();
  }
}
