package org.rale.pg.store;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.MalformedException;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.connection.Deadline;
import org.rale.client.connection.HostLookup;
import org.rale.client.connection.ServerAddress;
import org.rale.client.connection.ServerConnection;
import org.rale.client.connection.SingleServerClient;
import org.rale.client.connection.WithReserve;
import org.rale.client.output.Failure;
import org.rale.client.tls.RenewableTls;
import org.rale.client.tls.TlsContext;
import org.rale.client.tls.TlsException;
import org.rale.client.tls.TlsException.Fault;
import org.rale.pg.config.StoreSettings;
import org.rale.request.AccessRequest;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.settings.BadValueException;

/** One item of the setting rale, with a lasting connection. It is not thread-safe. */
final class Endpoint implements ConnectionSecurity, Closeable {
  /** The time for a name lookup, for connecting, and for an ordinary request. */
  static final Duration TIMEOUT = Duration.ofMillis(1500);

  /** An endpoint that has replied in this time is near. */
  private static final Duration NEAR = Duration.ofMillis(100);

  /** If a near endpoint takes longer to accept, a packet was lost, and TCP would wait a second. */
  private static final Duration NEAR_CONNECT = Duration.ofMillis(250);

  /** The time for TLS and the login if nothing waits for them. */
  private static final Duration PATIENT_HANDSHAKE = Duration.ofSeconds(10);

  /** For this long after a reply, the server is unlikely to have vanished without a word. */
  private static final Duration RECENT = Duration.ofSeconds(5);

  /** Shared with the copies, so that it is known before the endpoint is needed. */
  private final AtomicBoolean near;

  private final String name;
  private final @Nullable RenewableTls tls;
  private final AccessRequest.@Nullable Login login;
  private final ServerAddress address;
  private final SingleServerClient client;

  /** Whether its last check could not connect, although it waited long enough for any distance. */
  private volatile boolean unreachable;

  private boolean connected;
  private Deadline recent = Deadline.in(Duration.ZERO);
  private String loginRefusal = "";
  private boolean hasConnected;
  private boolean hasAnswered;

  /** Thrown if this endpoint can't serve a request, but another one might. */
  static final class Unusable extends Exception {
    /** Whether a change may have been made, or may still be made. */
    final boolean uncertain;

    /** Whether a setting is at fault. The message then says what to do. */
    final boolean misconfigured;

    private Unusable(String message, boolean uncertain, boolean misconfigured) {
      super(message, null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
      this.uncertain = uncertain;
      this.misconfigured = misconfigured;
    }
  }

  Endpoint(String name, @Nullable RenewableTls tls, AccessRequest.@Nullable Login login) {
    this(name, tls, login, new AtomicBoolean());
  }

  private Endpoint(
      String name,
      @Nullable RenewableTls tls,
      AccessRequest.@Nullable Login login,
      AtomicBoolean near) {
    this.near = near;
    this.name = name;
    this.tls = tls;
    this.login = login;
    try {
      address = StoreSettings.address(name);
    } catch (BadValueException e) {
      throw new IllegalArgumentException("invalid endpoint " + name, e);
    }
    client = new SingleServerClient(address, new WithReserve(this), TIMEOUT);
  }

  /** Returns the same endpoint with a connection of its own. Any thread may call this. */
  Endpoint copy() {
    return new Endpoint(name, tls, login, near);
  }

  String name() {
    return name;
  }

  /** Returns whether this raled runs on this machine. */
  boolean isLocal() throws Unusable {
    try {
      return !(address instanceof ServerAddress.Tcp tcp)
          || NetworkInterface.getByInetAddress(resolve(tcp.host())[0]) != null;
    } catch (IOException e) {
      throw unusable(e, /* uncertain= */ false);
    }
  }

  /** Sends the request once. The reply is an error only if every raled would give that error. */
  Response ask(Request request, Duration timeout) throws Unusable {
    connect(TIMEOUT, TIMEOUT);
    return send(request, timeout);
  }

  /** Like {@link #ask}, but gives up sooner on an unreachable host, in favor of other endpoints. */
  Response askIfReachable(Request request) throws Unusable {
    connect(near.get() || unreachable ? NEAR_CONNECT : TIMEOUT, TIMEOUT);
    return send(request, TIMEOUT);
  }

  /**
   * Connects for a caller that would only try again. An overloaded raled computes abandoned
   * handshakes too, so they would pile up there until none is in time.
   */
  void connectPatiently() throws Unusable {
    connect(TIMEOUT, PATIENT_HANDSHAKE);
  }

  /** Takes note of a check, so that exchanges lose little time on a machine that is gone. */
  void checkedBy(Endpoint copy) {
    unreachable = !copy.hasConnected;
  }

  boolean hasAnswered() {
    return hasAnswered;
  }

  /** A new connection finds a lost host sooner than an old one does. */
  void closeIfStale() {
    if (recent.isOver()) {
      close();
    }
  }

  @Nullable ServerConnection connection() {
    return client.connection();
  }

  private Response send(Request request, Duration timeout) throws Unusable {
    try {
      Deadline soon = Deadline.in(NEAR);
      Response response = client.send(request, Deadline.in(timeout)).response();
      recent = Deadline.in(RECENT);
      hasAnswered = true;
      // Other requests can be slow for reasons other than distance.
      if (!soon.isOver() || request instanceof Request.Ping) {
        near.set(!soon.isOver());
      }
      if (response instanceof Response.Failed failed) {
        requireFinal(failed);
      }
      return response;
    } catch (IOException e) {
      throw unusable(e, /* uncertain= */ true);
    }
  }

  private void connect(Duration reach, Duration handshake) throws Unusable {
    try {
      if (!connected && address instanceof ServerAddress.Tcp tcp) {
        resolve(tcp.host());
        // Loading TLS takes long on a busy machine, and must not count against the server.
        var _ = tls();
      }
      client.connect(Deadline.in(reach), Deadline.in(handshake));
      connected = true;
      hasConnected = true;
    } catch (IOException e) {
      throw unusable(e, /* uncertain= */ false);
    } catch (Failure e) {
      throw misconfigured(e.sentence() + " (see rale_ca_file, rale_cert_file and rale_key_file)");
    }
  }

  /** Java then has the result in a cache. */
  private static InetAddress[] resolve(String host) throws IOException {
    return HostLookup.addresses(host, Deadline.in(TIMEOUT));
  }

  private void requireFinal(Response.Failed failed) throws Unusable {
    switch (failed.code()) {
      case NO_LEADER, TIMEOUT, NODE_UNREACHABLE, UNKNOWN_OUTCOME -> {
        // The connection works, and a new handshake would add to the load of a slow raled.
        if (!loginRefusal.isEmpty()) {
          close();
        }
        throw new Unusable(
            name + ": " + failed.message(), failed.code() == ErrorCode.UNKNOWN_OUTCOME, false);
      }
      case SHUTTING_DOWN, NOT_MEMBER, OVERLOADED -> {
        close();
        throw new Unusable(name + ": " + failed.message(), false, false);
      }
      case FORBIDDEN -> throw misconfigured(forbidden(failed));
      default -> {}
    }
  }

  /** Replaces raled's hint to anonymous clients, which names the options of ralectrl. */
  private String forbidden(Response.Failed failed) {
    if (!loginRefusal.isEmpty()) {
      return "raled refuses the login: " + loginRefusal + "; correct rale_login_file";
    }
    if (login != null || (tls != null && tls.hasClientCertificate())) {
      return "raled refuses: " + failed.text();
    }
    return "raled refuses: "
        + failed.message()
        + ". Set rale_login_file or rale_cert_file if it requires a login"
        + (tls == null ? ", and set rale_ca_file if it requires TLS" : "");
  }

  private Unusable unusable(IOException e, boolean uncertain) {
    String reason = ServerConnection.reason(e);
    Fault fault = e instanceof TlsException failure ? failure.fault() : Fault.OTHER;
    String advice = "";
    if (e.getCause() instanceof MalformedException) {
      reason = "it does not answer as raled's dstore_port or socket does";
      advice = "correct the setting rale";
    } else if (fault == Fault.SERVER_WITHOUT_TLS) {
      reason = "it does not speak TLS";
      advice = "set enable_tls to true there, or leave out rale_ca_file";
    } else if (fault == Fault.CLIENT_CERTIFICATE) {
      advice = "check rale_cert_file";
    } else if (fault == Fault.SERVER_CERTIFICATE) {
      reason = "its certificate is refused: " + reason;
      advice = "check the settings rale and rale_ca_file";
    } else if (address instanceof ServerAddress.Unix unix && isClosedToUs(unix.path())) {
      reason = "the socket does not admit the user " + System.getProperty("user.name");
      advice =
          "run this as root, join the socket's group, or name that raled's address and dstore_port"
              + " in the setting rale";
    }
    close();
    return advice.isEmpty()
        ? new Unusable(name + ": " + reason, uncertain, false)
        : new Unusable(name + ": " + reason + "; " + advice, uncertain, true);
  }

  private static boolean isClosedToUs(Path socket) {
    return !Files.notExists(socket) && !Files.isWritable(socket);
  }

  private Unusable misconfigured(String problem) {
    close();
    return new Unusable(name + ": " + problem, false, true);
  }

  @Override
  public @Nullable TlsContext tls() throws Failure {
    return tls == null ? null : tls.current();
  }

  @Override
  public AccessRequest.@Nullable Login login() {
    return login;
  }

  @Override
  public void refused(ServerAddress server, String reason) {
    loginRefusal = reason;
  }

  @Override
  public void close() {
    client.close();
    connected = false;
    loginRefusal = "";
  }
}
