package org.rale.pg.site;

import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.postgresql.ssl.NonValidatingFactory;
import org.postgresql.util.PSQLException;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Uptime;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.server.session.PgDriver;
import org.rale.pg.server.session.ServerError;
import org.rale.pg.server.session.SessionSettings;
import org.rale.pg.server.session.SqlSession;

/**
 * A session with one server of either site, in which it is asked for its {@link ServerReport}.
 * SCRAM with channel binding proves that the server knows the sites' password too, so its
 * certificate needs no authority. One thread at a time may use a link.
 */
public final class SiteLink implements AutoCloseable {

  /** The application_name of a session that does not name its caller there. */
  private static final String APPLICATION = "rale-pg site";

  private static final int MAX_APPLICATION_CHARS = 63;
  private static final int MAX_REASON_CHARS = 200;

  /** Leaves time to deliver the reply. */
  private static final long WAIT_MS = SiteReply.TIMEOUT_MS - 100;

  /** A login may outlast its question, so that a slow link can answer the next one. */
  private static final String SOCKET_SECONDS = "4";

  private static final int OLDEST_VERSION = 14;
  private static final String UNKNOWN_SETTING = "42704";
  private static final String TOO_MANY_CONNECTIONS = "53300";

  /** A WAL sender that is in use for a question is not free for a standby. */
  private static final long SENDER_INTERVAL_MS = 1000;

  /** The live values are read after the file, so they are never older than the report. */
  private static final String QUESTION =
      """
      with file as materialized (
          select encode(pg_read_binary_file('%1$s', 0, %2$s, true), 'escape') as report,
            (pg_stat_file('%1$s', true)).modification),
        live as materialized (select *, pg_is_in_recovery() as standby from file)
      select report, standby, current_setting('cluster_name') as node,
          (select system_identifier from pg_control_system()) as system,
          case when standby then greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())
            else pg_current_wal_flush_lsn() end - '0/0' as lsn,
          case when standby then pg_last_wal_replay_lsn() - '0/0' end as replayed,
          case when standby then (extract(epoch from pg_last_xact_replay_timestamp()) * 1000)::bigint
            end as last_commit,
          case when standby then pg_is_wal_replay_paused()
            or current_setting('recovery_min_apply_delay') <> '0' end as held,
          (extract(epoch from clock_timestamp() - modification) * 1000)::bigint as age
        from live
      """
          .formatted(DataDirectory.SITE_REPORT, ServerReport.MAX_CHARS + 1);

  /** In Base64, such a file fits into the driver's maxResultBuffer. */
  static final int MAX_FILE_BYTES = 1 << 20;

  private static final long FILE_WAIT_MS = 5000;

  /** Like each question, it begins with the caller; see {@link #callerOf}. */
  private static final String FILE =
      """
      /* %1$s */ select case when encode(sha256(content), 'hex') <> '%2$s'
          then encode(content, 'base64') end
        from pg_read_binary_file('%3$s', 0, %4$d + 1, true) content where length(content) <= %4$d
      """;

  private final Address address;
  private final String password;
  private final Pairing answering;
  private final String caller;

  /** A name lookup can be neither limited nor interrupted, so the asking thread does none. */
  private final ExecutorService worker =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().name("site-link").daemon().factory());

  private Future<?> last = CompletableFuture.completedFuture(null);
  private volatile boolean started;

  /** The error of the latest login, which counts even if the exchange ends too late. */
  private volatile SiteReply.@Nullable ErrorReply lastError;

  /** When the next question may use a WAL sender. Only the worker uses it. */
  private long nextSenderAt;

  /** Only the worker uses it. */
  private @Nullable Connection connection;

  /** The server's major version, once a login has shown it. Only the worker uses it. */
  private int version = OLDEST_VERSION;

  /**
   * Prepares a link for a command. It connects when it is first asked.
   *
   * @param answering the pairing as the server's own site has it
   */
  public SiteLink(Address address, String password, Pairing answering) {
    this(address, password, answering, "");
  }

  /**
   * Prepares a link for an agent, which tells the other site the name and address of its server.
   */
  public SiteLink(Address address, String password, Pairing answering, String node, Address own) {
    this(address, password, answering, OtherSite.encodeServers(Map.of(node, own)));
  }

  /**
   * @param caller by which the server can recognize the session
   */
  SiteLink(Address address, String password, Pairing answering, String caller) {
    this.address = address;
    this.password = password;
    this.answering = answering;
    this.caller = caller;
  }

  /**
   * Returns the server whose agent has a session, from its row of pg_stat_activity; none if it is
   * not an agent's. A long host name fits only into the comment with which each question begins.
   */
  public static Map<String, Address> callerOf(String application, String query) {
    String caller = callerText(application, query);
    return caller.contains(",") ? Map.of() : OtherSite.parseServers(caller);
  }

  /** Returns how a session has named its caller, from its row of pg_stat_activity. */
  public static String callerText(String application, String query) {
    int end = query.indexOf(" */");
    boolean inComment = application.equals(APPLICATION) && query.startsWith("/* ") && end > 2;
    return inComment ? query.substring(3, end) : application;
  }

  /** Returns the server's reply within {@link SiteReply#TIMEOUT_MS}. */
  public SiteReply ask() {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(WAIT_MS);
    try {
      // A late reply to an earlier question says nothing about the present.
      last.get(WAIT_MS, TimeUnit.MILLISECONDS);
      Future<SiteReply> reply = worker.submit(this::exchange);
      last = reply;
      started = true;
      return reply.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      SiteReply error = lastError;
      return error != null
          ? error
          : silence("no answer within " + SiteReply.TIMEOUT_MS / 1000 + " s");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return silence("the question was interrupted");
    } catch (RejectedExecutionException | OutOfMemoryError e) {
      // The link is closed, or sessions have used up the limit of tasks.
      return silence("no thread is available to ask it");
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Returns a file of the server's data directory, if a question has just opened the session. It
   * may be called while another thread asks.
   *
   * @param known an earlier result, which then need not cross the line again
   * @return empty if there is no answer in time, or no such file of at most {@link #MAX_FILE_BYTES}
   */
  public Optional<String> read(String path, String known) throws InterruptedException {
    try {
      return worker.submit(() -> fetch(path, known)).get(FILE_WAIT_MS, TimeUnit.MILLISECONDS);
    } catch (TimeoutException | RejectedExecutionException | OutOfMemoryError e) {
      return Optional.empty();
    } catch (ExecutionException e) {
      // The next question finds out what has become of the session.
      return Optional.empty();
    }
  }

  /**
   * Returns the first column of a query, if a question has just opened the session.
   *
   * @return empty if there is no answer in time
   */
  public Optional<List<String>> list(String query) throws InterruptedException {
    try {
      return worker.submit(() -> firstColumn(query)).get(WAIT_MS, TimeUnit.MILLISECONDS);
    } catch (TimeoutException | RejectedExecutionException | ExecutionException e) {
      return Optional.empty();
    }
  }

  private Optional<List<String>> firstColumn(String query) throws SQLException {
    Connection open = connection;
    if (open == null) {
      return Optional.empty();
    }
    List<String> values = new ArrayList<>();
    try (Statement statement = open.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      while (row.next()) {
        values.add(row.getString(1));
      }
    }
    return Optional.of(values);
  }

  private Optional<String> fetch(String path, String known)
      throws SQLException, NoSuchAlgorithmException {
    Connection open = connection;
    if (open == null) {
      return Optional.empty();
    }
    byte[] hash =
        MessageDigest.getInstance("SHA-256").digest(known.getBytes(StandardCharsets.UTF_8));
    String query = FILE.formatted(caller, HexFormat.of().formatHex(hash), path, MAX_FILE_BYTES);
    try (Statement statement = open.createStatement()) {
      statement.setEscapeProcessing(false);
      try (ResultSet row = statement.executeQuery(query)) {
        if (!row.next()) {
          return Optional.empty();
        }
        String text = row.getString(1);
        return Optional.of(
            text == null
                ? known
                : new String(Base64.getMimeDecoder().decode(text), StandardCharsets.UTF_8));
      }
    }
  }

  private SiteReply exchange() {
    boolean reused = connection != null;
    int assumed = version;
    try {
      Connection open = session();
      lastError = null;
      return query(open);
    } catch (SQLException e) {
      disconnect();
      if (UNKNOWN_SETTING.equals(e.getSQLState()) && !reused) {
        version = OLDEST_VERSION;
      }
      // The server may have restarted since the last question, or need other settings.
      if (reused || version > assumed) {
        return exchange();
      }
      SiteReply failure = failure(e);
      lastError = failure instanceof SiteReply.ErrorReply error ? error : null;
      return TOO_MANY_CONNECTIONS.equals(e.getSQLState()) ? askWalSender(failure) : failure;
    } catch (RuntimeException e) {
      // The driver does not expect every answer that something other than PostgreSQL may give.
      disconnect();
      lastError = null;
      return silence("its answer is not that of PostgreSQL: " + e);
    }
  }

  /**
   * WAL senders have connections of their own, and one that is bound to a database runs SQL. The
   * session ends with the question, because standbys need those connections.
   */
  private SiteReply askWalSender(SiteReply otherwise) {
    try {
      Thread.sleep(Math.max(0, nextSenderAt - Uptime.now()));
      nextSenderAt = Uptime.now() + SENDER_INTERVAL_MS;
      try (Connection sender = connect(/* replication= */ true)) {
        return query(sender);
      }
    } catch (SQLException | RuntimeException e) {
      return otherwise;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return otherwise;
    }
  }

  private Connection session() throws SQLException {
    Connection open = connection;
    if (open == null) {
      open = connect(/* replication= */ false);
      connection = open;
      version = open.getMetaData().getDatabaseMajorVersion();
    }
    return open;
  }

  private Connection connect(boolean replication) throws SQLException {
    Properties properties = new Properties();
    if (replication) {
      properties.setProperty("replication", "database");
    }
    properties.setProperty("user", Pairing.LOGIN);
    properties.setProperty("password", password);
    properties.setProperty("sslmode", "require");
    // The default factory would offer the certificate in ~/.postgresql.
    properties.setProperty("sslfactory", NonValidatingFactory.class.getName());
    properties.setProperty("channelBinding", "require");
    properties.setProperty("gssEncMode", "disable");
    properties.setProperty("preferQueryMode", "simple");
    properties.setProperty("assumeMinServerVersion", Integer.toString(OLDEST_VERSION));
    properties.setProperty("connectTimeout", Long.toString(SiteReply.TIMEOUT_MS / 1000));
    properties.setProperty("socketTimeout", SOCKET_SECONDS);
    properties.setProperty("maxResultBuffer", Integer.toString(8 * ServerReport.MAX_CHARS));
    properties.setProperty(
        "ApplicationName",
        caller.isEmpty() || caller.length() > MAX_APPLICATION_CHARS ? APPLICATION : caller);
    // The server must notice a lost link too, or its dead sessions would use up the connections.
    properties.setProperty(
        "options",
        SessionSettings.ofAnyRole(version).options()
            + " -ctcp_keepalives_idle=5 -ctcp_keepalives_interval=2 -ctcp_keepalives_count=3"
            + " -ctcp_user_timeout=10000");
    String url = "jdbc:postgresql://" + address.display() + "/" + SqlSession.DATABASE;
    return PgDriver.connect(url, properties);
  }

  private SiteReply query(Connection session) throws SQLException {
    try (Statement statement = session.createStatement()) {
      statement.setEscapeProcessing(false);
      try (ResultSet row = statement.executeQuery("/* " + caller + " */ " + QUESTION)) {
        return row.next() ? judge(row) : silence("its answer is empty");
      }
    }
  }

  private SiteReply judge(ResultSet row) throws SQLException {
    String text = row.getString("report");
    if (text == null) {
      return silence("PostgreSQL runs, but its agent has written no report");
    }
    ServerReport report = ServerReport.parse(text).orElse(null);
    if (report == null) {
      return silence("its report is damaged, or from a later release of RALE");
    } else if (!report.pairing().equals(answering.id())) {
      return silence("it belongs to another pairing of sites");
    } else if (!report.isOf(answering)) {
      return silence("it belongs to the " + (report.first() ? "first" : "second") + " site");
    } else if (!report.node().equals(row.getString("node"))
        || !report.system().equals(Long.toUnsignedString(row.getLong("system")))) {
      return silence("its report is a copy from another server, so rale-pg did not start it");
    }
    return new SiteReply.Answer(
        address,
        report,
        !row.getBoolean("standby"),
        row.getLong("lsn"),
        row.getLong("replayed"),
        row.getLong("last_commit"),
        Math.max(0, row.getLong("age")),
        row.getBoolean("held"));
  }

  private SiteReply failure(SQLException e) {
    String reason =
        e.getCause() instanceof UnknownHostException
            ? "could not resolve the host name " + address.host()
            : SqlSession.describe(e);
    boolean rejected = ServerError.of(e).rejectsRole();
    // The driver has SQLSTATEs of its own, even for a connection that is refused.
    return rejected || (e instanceof PSQLException sent && sent.getServerErrorMessage() != null)
        ? new SiteReply.ErrorReply(address, rejected, printable(reason))
        : silence(reason);
  }

  private SiteReply silence(String reason) {
    return new SiteReply.Silence(address, printable(reason));
  }

  private static String printable(String reason) {
    return reason
        .substring(0, Math.min(reason.length(), MAX_REASON_CHARS))
        .replaceAll("\\p{C}", " ");
  }

  private void disconnect() {
    Connection open = connection;
    connection = null;
    try {
      if (open != null) {
        open.close();
      }
    } catch (SQLException e) {
      // The server has closed it.
    }
  }

  /** Ends the session as soon as a question that is under way has ended. It does not wait. */
  @Override
  public void close() {
    if (started && !worker.isShutdown()) {
      worker.execute(this::disconnect);
    }
    worker.shutdown();
  }
}
