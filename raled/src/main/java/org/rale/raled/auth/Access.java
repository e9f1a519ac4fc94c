package org.rale.raled.auth;

import io.netty.channel.Channel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.SocketAddress;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.rale.access.Need;
import org.rale.access.StoredPassword;
import org.rale.access.Users;
import org.rale.access.Users.User;
import org.rale.protocol.AccessNames;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.security.SharedSecret;
import org.rale.raled.security.TrustedHosts;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.ErrorCode;
import org.rale.request.Limits;
import org.rale.request.Response.Failed;
import org.rale.request.Secret;
import org.rale.settings.IpNetwork;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The users and roles of a node: checks their passwords and tokens, says whether a caller has a
 * right, and carries out the requests that change them.
 */
public final class Access implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Access.class);

  private static final long LOOK_AGAIN_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final int TIMEOUT_MS = 4_000;

  /**
   * After the start, and after {@code require_auth} was turned on or a password ended, clients of
   * etcd can keep leases alive without a login for this long. Patroni logs in when another call is
   * refused, but demotes its primary when a renewal is.
   */
  private static final long GRACE_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The refusal for a client that has not logged in. */
  public static final Failed NOT_LOGGED_IN =
      Permissions.forbidden(
          "this request needs a login",
          "log in first: AUTH user password, \"auth\":\"USER:PASSWORD\" in JSON, or ralectrl"
              + " --api-key");

  private static final String BECAUSE_OF_ADDRESS = NOT_LOGGED_IN.message() + ", because ";

  public static final Failed BUSY =
      Failed.of(
          ErrorCode.OVERLOADED,
          "too many clients are logging in at the same time",
          "try again later");

  private final LongSupplier appliedIndex;
  private final CurrentUsers users;
  private final Logins logins;
  private final UserAdministration administration;
  final StaleUsersGate gate;
  private final AccessCounters counters = new AccessCounters();

  private final Tokens tokens = new Tokens(System::currentTimeMillis);

  /** Reads the document, and delays the refusals of wrong passwords. */
  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(
          1,
          new DefaultThreadFactory("rale-users", /* daemon= */ true),
          new ThreadPoolExecutor.DiscardPolicy());

  private final String firstUserCommand;
  private volatile boolean required;
  private volatile TrustedHosts hosts = new TrustedHosts();

  /** Whether a client has needed a login because of its address. */
  private volatile boolean strangerSeen;

  private volatile long graceBegan = System.nanoTime();

  /** Whether there is an administrator, or the log says how to make one. */
  private volatile boolean administratorKnown;

  private volatile boolean looking;

  private volatile KeyHandler joins = KeyHandler.NONE;
  private volatile KeyHandler rotations = KeyHandler.NONE;

  /** Used by the node's loop alone. */
  private long lookAgainNanos = System.nanoTime();

  /**
   * @param node reads and writes the key of the users
   * @param appliedIndex the revision of the node's table
   * @param required the setting {@code require_auth}
   * @param firstUserCommand makes the first user
   */
  public Access(
      RequestHandler node, LongSupplier appliedIndex, boolean required, String firstUserCommand) {
    SecureRandom random = new SecureRandom();
    this.appliedIndex = appliedIndex;
    this.users = new CurrentUsers(node, appliedIndex, timer, () -> graceBegan = System.nanoTime());
    this.logins = new Logins(users, timer, counters, random);
    this.administration = new UserAdministration(node, users, logins, random);
    this.gate = new StaleUsersGate(users, appliedIndex);
    this.required = required;
    this.firstUserCommand = firstUserCommand;
  }

  /** Passes TOKEN and JOIN to this handler from now on. */
  public void serveJoins(KeyHandler handler) {
    joins = handler;
  }

  /** Passes ROTATE to this handler from now on. */
  public void serveRotations(KeyHandler handler) {
    rotations = handler;
  }

  /** Serves these hosts without a login, unless {@code require_auth} is on. */
  public void trust(TrustedHosts trusted) {
    hosts = trusted;
  }

  public TrustedHosts hosts() {
    return hosts;
  }

  /** Applies the setting {@code trusted_networks}. */
  public void useNetworks(List<IpNetwork> networks) {
    if (hosts.configure(networks)) {
      graceBegan = System.nanoTime();
    }
  }

  /** Applies the shared secrets. Tokens that depend on another one are no longer valid. */
  public void useSecrets(List<SharedSecret> secrets) {
    if (tokens.useSecrets(secrets)) {
      graceBegan = System.nanoTime();
    }
  }

  /** Applies the setting {@code require_auth}. */
  public void require(boolean on) {
    if (on && !required) {
      administratorKnown = false;
      graceBegan = System.nanoTime();
    }
    required = on;
  }

  /** The setting {@code require_auth}. */
  public boolean isRequiredOfAll() {
    return required;
  }

  /** Whether this client must log in, and has only the rights of its roles. */
  public boolean isRequired(Channel client) {
    if (required) {
      return true;
    }
    boolean stranger = !hosts.trusts(client);
    if (stranger && !strangerSeen) {
      strangerSeen = true;
    }
    return stranger;
  }

  /**
   * Called on the node's loop, at least once in each turn.
   *
   * @param leaderId -1 if the node knows no leader, or has no link to it
   */
  public void leaderIs(int leaderId, long term) {
    gate.leaderIs(leaderId, term);
  }

  public AccessCounters counters() {
    return counters;
  }

  /** Called on the node's loop after each turn. */
  public void turned() {
    users.turned();
    boolean due = required ? !administratorKnown : strangerSeen && !users.isConfirmed();
    if (due && appliedIndex.getAsLong() > 0) {
      confirmUsers();
    }
  }

  /** Also says how to make the first administrator, if one is required and there is none. */
  private void confirmUsers() {
    long now = System.nanoTime();
    if (looking || now - lookAgainNanos < 0) {
      return;
    }
    looking = true;
    lookAgainNanos = now + LOOK_AGAIN_NANOS;
    users.refresh(
        TIMEOUT_MS,
        response -> {
          if (CurrentUsers.isAuthoritative(response) && required && !administratorKnown) {
            administratorKnown = true;
            if (users().users().values().stream().noneMatch(User::isAdmin)) {
              // The set-up needs none, because root uses the control socket.
              log.info(
                  "require_auth is on, and there is no administrator yet. If you need one, create"
                      + " it on this machine: {}",
                  firstUserCommand);
            }
          }
          looking = false;
        });
  }

  /** The users and roles as this node knows them. */
  public Users users() {
    return users.all();
  }

  /** The revision of the users and roles; 0 if there are none. */
  public long revision() {
    return Math.max(0, users.revision());
  }

  /** Checks a password. A node's password is its token. */
  void login(AccessRequest.Login login, SocketAddress from, Consumer<LoginResult> reply) {
    String password = login.password().text();
    if (AccessNames.fault(login.user()) != null
        || password.isEmpty()
        || password.length() > Limits.MAX_PASSWORD_CHARS) {
      reply.accept(new LoginResult.Refused(Logins.wrongPassword("of this name")));
    } else if (login.user().equals(AccessRequest.NODE)) {
      Caller.User node = userOfToken(password, /* evenIfExpired= */ false);
      reply.accept(
          node != null && node.name().equals(AccessRequest.NODE)
              ? new LoginResult.Accepted(node)
              : new LoginResult.Refused(Logins.wrongPassword(login.user())));
    } else {
      logins.login(login, from, reply);
    }
  }

  /** Returns the user of a token, or null if it is not valid. */
  Caller.@Nullable User userOfToken(String token, boolean evenIfExpired) {
    return tokens.caller(token, users(), evenIfExpired);
  }

  /** Creates a token for a login. It is valid on all nodes, for a day. */
  public String token(Caller.User login) {
    return login.proof() instanceof StoredPassword password
        ? tokens.issue(login.name(), password)
        : "";
  }

  /**
   * The login with which this node may ask other nodes for STATUS and LIST, even without a shared
   * secret or a certificate. Empty while the cluster has no users.
   */
  public Optional<AccessRequest.Login> nodeLogin() {
    Users now = users();
    return now.nodeKey().isEmpty()
        ? Optional.empty()
        : Optional.of(
            new AccessRequest.Login(AccessRequest.NODE, new Secret(tokens.issueForNode(now))));
  }

  /**
   * Carries out a request about users and roles, if the caller is an administrator.
   *
   * @param request neither a login nor a JOIN
   */
  public void administer(
      Caller caller,
      Channel client,
      AccessRequest request,
      int timeoutMs,
      Consumer<AccessResponse> reply) {
    SocketAddress from = Authenticator.addressOf(client);
    Failed refusal = refusal(caller, client, new Need.Admin());
    if (refusal != null) {
      reply.accept(new AccessResponse.Refused(refusal));
      return;
    }
    switch (request) {
      case AccessRequest.CreateToken _ -> joins.submit(caller, from, request, reply);
      case AccessRequest.Rotate _, AccessRequest.RotationStep _ ->
          rotations.submit(caller, from, request, reply);
      case AccessRequest.AddUser _,
          AccessRequest.SetPassword _,
          AccessRequest.RemoveUser _,
          AccessRequest.GrantRole _,
          AccessRequest.RevokeRole _,
          AccessRequest.ListUsers _,
          AccessRequest.AddRole _,
          AccessRequest.RemoveRole _,
          AccessRequest.GrantRights _,
          AccessRequest.RevokeRights _,
          AccessRequest.ListRoles _ ->
          administration.submit(
              request,
              isRequired(client) || caller.equals(Caller.OWNER) ? caller : Caller.NODE,
              timeoutMs,
              response -> {
                logChange(request, response, name(caller, from));
                reply.accept(response);
              });
      case AccessRequest.Login _, AccessRequest.Join _ ->
          throw new IllegalArgumentException("not a request of an administrator: " + request);
    }
  }

  /** Logs a change of users or roles that was made, or may have been made. */
  private static void logChange(AccessRequest request, AccessResponse response, String author) {
    if (response instanceof AccessResponse.Done(String message) && request.changes()) {
      log.info("{} (by {})", message, author);
    } else if (response instanceof AccessResponse.Refused(Failed failure)
        && failure.code() == ErrorCode.UNKNOWN_OUTCOME) {
      log.info("{} (by {})", failure.message(), author);
    }
  }

  /** Carries out a JOIN. A wrong token is counted, logged and delayed like a wrong password. */
  void join(SocketAddress from, AccessRequest.Join join, Consumer<AccessResponse> reply) {
    joins.submit(
        Caller.NOBODY,
        from,
        join,
        response -> {
          if (response instanceof AccessResponse.Refused refused) {
            if (refused.failure().code() == ErrorCode.FORBIDDEN) {
              logins.noteFailure(
                  from, Logins.host(from) + " could not join: " + refused.failure().message());
            }
            logins.delay(() -> reply.accept(response));
          } else {
            reply.accept(response);
          }
        });
  }

  private static String name(Caller caller, SocketAddress from) {
    if (caller.equals(Caller.OWNER)) {
      return "the control socket";
    }
    return (caller instanceof Caller.User user ? "user " + user + " at " : "") + Logins.host(from);
  }

  /**
   * Returns why the caller may not do this, or null if it may. Where no login is required, refusals
   * are only counted, so that the operator can see whether {@code require_auth} is safe to turn on.
   */
  public @Nullable Failed refusal(Caller caller, Channel client, Need need) {
    boolean enforced = isRequired(client);
    boolean nobody = caller.equals(Caller.NOBODY);
    if (nobody && !(need instanceof Need.Nothing)) {
      counters.withoutLogin.increment();
    }
    if (caller instanceof Caller.User login && !(need instanceof Need.Nothing)) {
      counters.requestOf(login, users());
    }
    Failed refusal = Permissions.refusal(caller, need, users());
    if (refusal != null && !nobody && enforced && !users.isConfirmed()) {
      return new Failed(
          ErrorCode.SHUTTING_DOWN,
          "this node can't check the rights of user " + caller + " at present",
          "it belongs to no cluster, or has not heard from a leader since it started",
          "ask another node, try again, or use its control socket",
          0);
    }
    if (refusal != null && !nobody) {
      counters.forbidden.increment();
    }
    if (refusal == null || !enforced) {
      return null;
    }
    return nobody && !required ? untrusted(client) : refusal;
  }

  private Failed untrusted(Channel client) {
    if (!hosts.cluster().isSettled()) {
      // Clients give up after FORBIDDEN, and this one may be on a member's machine.
      return new Failed(
          ErrorCode.SHUTTING_DOWN,
          "this node is starting, and does not know the addresses of all members yet",
          "so far, " + TrustedHosts.reason(client),
          "ask another node, or try again",
          0);
    }
    hosts.noteRefusal(client);
    if (!hosts.cluster().knowsMembers()) {
      // A node that has lost its disk is still on the lists of its former cluster's clients.
      return Failed.of(
          ErrorCode.NOT_MEMBER,
          "this node is not a member of a cluster, and " + TrustedHosts.reason(client),
          "ask a member, use this node's own machine, or " + TrustedHosts.remedy(client));
    }
    return Permissions.forbidden(
        BECAUSE_OF_ADDRESS + TrustedHosts.reason(client),
        "log in, or " + TrustedHosts.remedy(client));
  }

  /** Whether this refuses a client that would need no login at a trusted address. */
  public static boolean isForAddress(Failed refusal) {
    return refusal.message().startsWith(BECAUSE_OF_ADDRESS);
  }

  /** Whether the value in the key of the users can't be read. */
  boolean isUnreadable() {
    CurrentUsers.Known known = users.known();
    return known != null && known.fault() != null;
  }

  /**
   * Whether clients may not have noticed yet that they must log in, or do so again. A cluster
   * without users and without {@code require_auth} has no login to wait for.
   */
  public boolean isInGrace() {
    return (required || !users().users().isEmpty()) && isInGrace(System.nanoTime());
  }

  boolean isInGrace(long nowNanos) {
    return nowNanos - graceBegan < GRACE_NANOS;
  }

  /** Ends the threads. Called after the last connection has closed. */
  @Override
  public void close() {
    logins.close();
    timer.shutdownNow();
  }
}
