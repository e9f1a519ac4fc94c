package org.rale.pg.clients;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.client.tls.TlsFiles;
import org.rale.pg.config.Settings;

/**
 * How a driver reaches the primary.
 *
 * @param via a proxy or a virtual IP address; null if the driver searches the servers
 * @param caFile as the client sees it; null if the server is not verified
 */
public record Connection(Servers servers, @Nullable Address via, @Nullable Path caFile) {
  /** Eight keepalives in a row are never lost by chance, and are sent within this time. */
  private static final long SHORTEST_SILENCE_SECONDS = 10;

  /** Returns the authority with which the servers verify each other; null if they don't. */
  public static @Nullable Path authority(Settings settings) {
    TlsFiles tls = settings.replicationTls();
    return tls == null ? null : tls.authorities();
  }

  private List<Address> addresses() {
    return via == null ? servers.forDrivers() : List.of(via);
  }

  /** A proxy on the client's machine is never lost, and closes the sessions of a lost server. */
  private boolean canFallSilent() {
    return via == null || !via.host().matches("(?i)localhost|127(\\.[0-9]+){3}|::1");
  }

  /** TCP doubles its intervals, so the first packet after a pause may come as much later again. */
  private long silenceSeconds() {
    return Math.max(SHORTEST_SILENCE_SECONDS, 2 * servers.extraSeconds() + 2);
  }

  /** A proxy may hold a new connection until there is a primary. */
  private long connectSeconds() {
    return (via == null ? 2 : 10) + servers.extraSeconds();
  }

  /**
   * Returns tcp_retries2. Linux first retransmits after 0.2 s, and the last try must follow the
   * pause.
   */
  private int retransmissions() {
    int count = 4;
    while (200 * ((1L << count) - 1) <= servers.pauseToleranceMs()) {
      count++;
    }
    return count;
  }

  /** Returns libpq's parameters, without user and database. */
  public List<String> parameters() {
    List<String> parameters = bulkParameters();
    if (canFallSilent()) {
      // Keepalives pause while sent data are not acknowledged, and then only this ends the wait.
      parameters.add("tcp_user_timeout=" + 1000 * silenceSeconds());
    }
    return parameters;
  }

  private List<String> bulkParameters() {
    List<String> parameters = new ArrayList<>();
    parameters.add(
        addresses().stream().map(Address::host).collect(Collectors.joining(",", "host=", "")));
    parameters.add(
        addresses().stream()
            .map(address -> Integer.toString(address.port()))
            .collect(Collectors.joining(",", "port=", "")));
    if (via == null) {
      parameters.add("target_session_attrs=read-write");
    }
    parameters.addAll(tlsParameters());
    parameters.add("connect_timeout=" + connectSeconds());
    if (canFallSilent()) {
      parameters.addAll(
          List.of(
              "keepalives_idle=2",
              "keepalives_interval=1",
              "keepalives_count=" + (silenceSeconds() - 2)));
    }
    return parameters;
  }

  private List<String> tlsParameters() {
    return caFile == null ? List.of() : List.of("sslmode=verify-full", "sslrootcert=" + caFile);
  }

  private String caNote() {
    String needed =
        servers.remote().isEmpty()
            ? "the cluster's authority in " + caFile
            : "the authorities of both sites in %s. Join their ca.crt on the client, never on a server"
                .formatted(caFile);
    return caFile == null ? "" : "# The client needs " + needed + ".\n";
  }

  /** Returns a pg_service.conf. */
  public String serviceFile(String database) {
    String text =
        """
        # For libpq, and so for psql, psycopg and others. "rale-pg client-config libpq" prints this for your cluster.
        # Append it to ~/.pg_service.conf, and connect with "service=%1$s user=NAME". The same parameters work in a
        # connection string or a URI.
        %2$s[%1$s]
        dbname=%3$s
        %4$s
        """
            .formatted(servers.cluster(), caNote(), database, String.join("\n", parameters()));
    if (!canFallSilent()) {
      return text;
    }
    return text
        + """

        # With the service above, a lost machine is noticed within %4$d s, and a query may run for any time. But
        # tcp_user_timeout also ends a COPY whose data the server does not read for %4$d s, as when it waits for a row
        # lock. Use the service below for such loads; it can wait 15 minutes for a lost machine. HAProxy on the
        # client's machine has neither drawback, and is faster.
        [%1$s-bulk]
        dbname=%2$s
        %3$s
        """
            .formatted(
                servers.cluster(), database, String.join("\n", bulkParameters()), silenceSeconds());
  }

  /** Returns the properties of a HikariCP pool. */
  public String hikariFile(String database) {
    List<String> parameters = new ArrayList<>();
    if (via == null) {
      parameters.addAll(
          List.of(
              "targetServerType=primary",
              "connectTimeout=" + connectSeconds(),
              "sslResponseTimeout=" + 1000 * connectSeconds()));
    } else if (via.port() == Proxies.PGBOUNCER_PORT) {
      // By default, PgBouncer before 1.24 loses prepared statements between transactions.
      parameters.add("prepareThreshold=0");
    }
    parameters.addAll(tlsParameters());
    parameters.add("tcpKeepAlive=true");
    String kernel =
        """
        #
        # A lost machine closes no connection, and the driver has no timeout that spares long statements. Without
        # these settings of Linux, a statement under way waits from 15 minutes to two hours. They end every TCP
        # connection that is silent for %d s, so give the application its own container or network namespace, and
        # run there as root:
        # $ sysctl -w net.ipv4.tcp_retries2=%d net.ipv4.tcp_keepalive_time=2 net.ipv4.tcp_keepalive_intvl=1 net.ipv4.tcp_keepalive_probes=%d
        # HAProxy on the client's machine needs none of this, and is faster.
        """
            .formatted(6 + servers.extraSeconds(), retransmissions(), 4 + servers.extraSeconds());
    return """
    # For PostgreSQL's JDBC driver with HikariCP. "rale-pg client-config jdbc" prints this for your cluster.
    # Load it with new HikariConfig(FILE), and add username and password. With Spring Boot, set
    # spring.datasource.url and spring.datasource.hikari.validation-timeout.
    %s%sjdbcUrl=jdbc:postgresql://%s/%s?%s
    # The pool tests its dead connections one after another, by default for 5 s each.
    validationTimeout=250
    """
        .formatted(
            caNote(),
            canFallSilent() ? kernel : "",
            addresses().stream().map(Address::display).collect(Collectors.joining(",")),
            database,
            String.join("&", parameters));
  }
}
