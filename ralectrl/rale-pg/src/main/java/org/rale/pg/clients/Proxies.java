package org.rale.pg.clients;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;
import org.rale.agentkeys.Address;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.client.tls.TlsFiles;
import org.rale.pg.config.Settings;
import org.rale.text.Shell;

/** The configurations of HAProxy and PgBouncer. */
public final class Proxies {
  public static final int HAPROXY_PORT = 5000;
  public static final int PGBOUNCER_PORT = 6432;

  /** HAProxy's "timeout connect". */
  private static final long CONNECT_MS = 250;

  private static final String HAPROXY =
      """
      # Port %1$d goes to the primary, port %2$d to the standbys. "rale-pg client-config haproxy" prints this for your
      # cluster. HAProxy asks each agent for its server's role, and passes TLS through. PostgreSQL sees every client as
      # HAProxy's machine, so it is best run on each application's machine, with --listen 127.0.0.1:5000.
      #
      # The agent's port keeps answering while it is restarted, except for a moment in which one check may fail. Keep
      # "fall" at 2 or more.
      global
          maxconn 1000
          # HAProxy takes every server for healthy until its first check, so begin all checks at once.
          max-spread-checks 10
          user haproxy
          group haproxy
      %10$s
      defaults
          mode tcp
          # A long query is silent, so only keepalives end an abandoned session.
          timeout client 24d
          timeout server 24d
          option tcpka
          # A connection to a lost machine is soon tried again, on the server that is up by then.
          timeout connect 250ms
          retries %5$d
          option redispatch 1
          # A check has "inter" to connect, and then this long for the answer. Raise "inter" and "timeout connect"
          # if a round trip to a server can take more than 50 ms.
          timeout check 1s
          # A lost machine's name may be gone too, and must not keep HAProxy from starting.
          default-server init-addr libc,none

      listen primary
          bind %4$s:%1$d
          option httpchk GET /primary
          http-check expect status 200
          # A lost machine is marked down after %8$d s, about when its successor is ready. Clients would wait for it for
          # many minutes, unless their sessions are closed. With a lower "fall", lost packets could close them too.
          default-server %6$s rise 1 on-marked-down shutdown-sessions
      %3$s
          # Nothing listens here. While no server is up, a new connection is retried instead of being closed.
          server no.server 127.0.0.1:1 backup

      listen standbys
          bind %4$s:%2$d
          balance leastconn
          option httpchk GET /replica?lag=16MB
          http-check expect status 200
          default-server %7$s rise 1 on-marked-down shutdown-sessions
      %9$s
      """;

  private static final String RESOLVERS =
      """

      # HAProxy looks up a server's name only when it starts. So each has a backup, "dns.NAME", that follows the DNS, and
      # finds a server whose name was unknown then. That lookup ignores /etc/hosts and search domains.
      resolvers system
          parse-resolv-conf
          hold nx 1d
          hold other 1d
          hold refused 1d
          hold timeout 1d
      """;

  private static final String LOGINS =
      """
      ; $ runuser -u postgres -- psql -XAt %s -c "SELECT format('\\"%%s\\" \\"%%s\\"', replace(rolname, '\\"', '\\"\\"'), rolpassword) FROM pg_authid WHERE rolcanlogin AND NOT rolsuper AND NOT rolreplication AND rolpassword LIKE 'SCRAM-%%'" >/etc/pgbouncer/userlist.txt\
      """;

  private static final String SESSION_POOLING =
      """
      ; Each client keeps its connection to PostgreSQL. At most default_pool_size clients of a role and database are
      ; served at a time, and the others wait. A pause would wait until all clients disconnect, so rale-pg does not
      ; pause this pooler, and a switchover ends its sessions.
      ;
      ; This gives PgBouncer the logins. Run it in a root shell (sudo -i). Repeat it, with "reload" for "restart", after
      ; a change of a role or password:
      %s
      ; $ systemctl restart pgbouncer\
      """;

  private static final String TRANSACTION_POOLING =
      """
      ; Clients share connections. What outlasts a transaction, such as SET search_path, an advisory lock or a temporary
      ; table, passes to other clients. If an application relies on any of that, use --pool-mode session.
      ;
      ; So that rale-pg can hold clients back during a switchover or restart, run this once in a root shell (sudo -i).
      ; Set PASSWORD to the same letters and digits on all servers:
      ; $ echo "*:*:pgbouncer:%1$s:${PASSWORD:?}" | runuser -u postgres -- sh -c 'umask 077; cat >>%2$s'
      ; $ printf '\\npassfile = %2$s\\npgbouncers = %3$s\\n' >>%4$s
      ; $ rale-pg --config %4$s reload
      ; This gives PgBouncer the logins. Repeat it, with "reload" for "restart", after a change of a role or password:
      %5$s
      ; $ runuser -u postgres -- awk -F: '$3 == "pgbouncer" { print "\\"" $4 "\\" \\"" $5 "\\""; exit }' %2$s >>/etc/pgbouncer/userlist.txt
      ; $ systemctl restart pgbouncer\
      """;

  private static final String PGBOUNCER =
      """
      ; PgBouncer on a database server, in front of HAProxy. "rale-pg client-config pgbouncer --pool-mode %1$s"
      ; prints this for your cluster; run it on each server. PgBouncer does not know which server is the primary: HAProxy
      ; closes its connections to the old one, and it opens new ones.
      ;
      %2$s
      [databases]
      * = host=%3$s port=%4$d

      [pgbouncer]
      listen_addr = %5$s
      listen_port = %6$d
      unix_socket_dir = /var/run/postgresql
      logfile = /var/log/postgresql/pgbouncer.log
      pidfile = /var/run/postgresql/pgbouncer.pid
      auth_type = scram-sha-256
      auth_file = /etc/pgbouncer/userlist.txt
      %7$s
      pool_mode = %1$s
      max_client_conn = 500
      ; Older JDBC drivers send this.
      ignore_startup_parameters = extra_float_digits

      ; Logins fail while there is no primary. By default PgBouncer would then refuse all clients for 15 s.
      ; With 0 it would retry in a busy loop.
      server_login_retry = 0.1
      server_connect_timeout = %8$d

      %9$s\
      """;

  /** For how long a client of PgBouncer has a connection to PostgreSQL to itself. */
  public enum PoolMode {
    SESSION,
    TRANSACTION
  }

  private Proxies() {}

  /**
   * Returns an haproxy.cfg.
   *
   * @param listen for the primary, with the host * for any; the next port is for the standbys
   * @throws Failure if a server has no health checks
   */
  public static String haproxy(Servers servers, Address listen) throws Failure {
    for (Servers.Server server : servers.all()) {
      if (server.healthPort() < 1 || server.healthPort() > 65535) {
        throw Failure.failed(
            "HAProxy needs the health checks of each agent, and " + server.name() + " has none",
            "Set http_port = 8008 in each server's rale-pg.conf, and run rale-pg reload --all.");
      }
    }
    long extra = servers.extraSeconds();
    return HAPROXY.formatted(
        listen.port(),
        listen.port() + 1,
        serverLines(servers, ""),
        listen.host(),
        // A failover takes half as long again as the pause that is tolerated.
        8 + extra * 1500 / CONNECT_MS,
        extra == 0
            ? "inter 100ms fall 5"
            : "inter 250ms downinter 100ms " + patientChecks(extra, 250),
        extra == 0 ? "inter 1s fall 3" : "inter 1s " + patientChecks(extra + 2, 2000),
        1 + extra,
        // Reads cross the line between the sites only if no standby is left at this one.
        serverLines(servers, " backup"),
        servers.all().stream().anyMatch(Proxies::hasName) ? RESOLVERS : "");
  }

  /** HAProxy takes the last colon for that of the port, also in an IPv6 address. */
  private static String serverLines(Servers servers, String ifRemote) {
    List<String> lines = new ArrayList<>();
    for (Servers.Server server : servers.all()) {
      String role = servers.remote().contains(server) ? ifRemote : "";
      String check = " check port " + server.healthPort();
      lines.add("    server %s %s%s%s".formatted(server.name(), server.address(), check, role));
      if (hasName(server)) {
        lines.add(
            "    server dns.%s %s backup init-addr none resolvers system resolve-prefer ipv4 resolve-opts allow-dup-ip%s"
                .formatted(server.name(), server.address(), check));
      }
    }
    return String.join("\n", lines);
  }

  private static boolean hasName(Servers.Server server) {
    return !server.address().host().matches("[0-9.]+|.*:.*");
  }

  /**
   * HAProxy counts all failed checks alike, and gives none longer than "inter" to connect. Many
   * checks in quick succession therefore tell silence, which makes each take {@link #CONNECT_MS},
   * from an answer of 503, which takes no time.
   *
   * @param silenceSeconds the silence to outlast, by half a second
   * @param refusalMs how long a server must answer 503
   */
  private static String patientChecks(long silenceSeconds, long refusalMs) {
    long repeats = (silenceSeconds * 1000 + 500 - refusalMs) / CONNECT_MS;
    return "fastinter %dms fall %d".formatted(Math.max(1, refusalMs / repeats), repeats + 1);
  }

  /** Returns a pgbouncer.ini for the local server, with the commands that create its logins. */
  public static String pgbouncer(
      Servers servers, Settings local, Address listen, Address haproxy, PoolMode mode) {
    String logins =
        LOGINS.formatted(
            "-h %s -p %d -U %s -d postgres"
                .formatted(local.socketDirectory(), local.address().port(), local.superuser()));
    boolean paused = mode == PoolMode.TRANSACTION;
    return PGBOUNCER.formatted(
        mode.name().toLowerCase(Locale.ROOT),
        paused
            ? transactionPooling(servers, local, listen, logins)
            : SESSION_POOLING.formatted(logins),
        haproxy.host(),
        haproxy.port(),
        listen.host(),
        listen.port(),
        paused ? "admin_users = " + local.pgbouncerUser() : "default_pool_size = 20",
        3 + servers.extraSeconds(),
        tls(local));
  }

  private static String transactionPooling(
      Servers servers, Settings local, Address listen, String logins) {
    Path passfile =
        Objects.requireNonNullElse(
            local.passfile(), local.dataDirectory().resolveSibling("pgpass"));
    String poolers =
        servers.addresses().stream()
            .map(server -> new Address(server.host(), listen.port()).display())
            .distinct()
            .collect(Collectors.joining(", "));
    return TRANSACTION_POOLING.formatted(
        local.pgbouncerUser(),
        passfile,
        poolers,
        Output.printable(Shell.word(local.file().toAbsolutePath().toString())),
        logins);
  }

  private static String tls(Settings local) {
    Path authority = Connection.authority(local);
    String toServers =
        authority == null
            ? """
            ; A database that rale-pg setup has created requires TLS, which older PgBouncers would not try.
            server_tls_sslmode = prefer
            """
            : """
            ; The host is HAProxy's, which a server's certificate need not name.
            server_tls_sslmode = verify-ca
            server_tls_ca_file = %s
            """
                .formatted(authority);
    TlsFiles own = local.serverTls();
    return own == null
        ? toServers
        : toServers
            + """
            ; This server's certificate. Reload PgBouncer after a renewal or ralectrl ROTATE.
            client_tls_sslmode = require
            client_tls_cert_file = %s
            client_tls_key_file = %s
            ; Clients need no certificate, but PgBouncer does not start without authorities, and the system may have none.
            client_tls_ca_file = %s
            """
                .formatted(
                    own.certificate(),
                    own.key(),
                    authority != null ? authority : own.certificate());
  }
}
