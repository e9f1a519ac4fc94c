package org.rale.pg.server.session;

import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Text;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.LibpqEnvironment;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.host.Segments;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.host.WalExcerpt;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Wal;

/**
 * Another server, usually the primary, as the replication role sees it. It is asked through psql,
 * so that the passfile and TLS behave as they do for the WAL receiver.
 */
public final class Source {
  /** The label of the base backup that a clone makes. */
  public static final String CLONE_LABEL = "rale-pg clone";

  private static final int DOWNLOAD_SECONDS = 600;
  private static final long MAX_FILE_BYTES = 16 << 20;
  private static final long BACKUP_SILENCE_MS = 120_000;

  /** Tells rows from warnings in psql's output. */
  private static final String ROW = "row|";

  private static final Pattern IDENTITY =
      Pattern.compile("(?m)^(\\d+)\\|(\\d{1,10})\\|(\\p{XDigit}{1,8}/\\p{XDigit}{1,8})\\|");

  /** A login trigger that writes would wait for the standby that is being repaired. */
  private static final String LOCAL_COMMIT = "-csynchronous_commit=local";

  /** pg_rewind can't be rehearsed beside a running server, so this calls what it calls. */
  private static final String AS_PG_REWIND =
      "(select count(*) from pg_ls_dir('.', true, false)), (pg_stat_file('PG_VERSION', true)).size,"
          + " pg_read_binary_file('PG_VERSION'), pg_read_binary_file('PG_VERSION', 0, 1, true),"
          + " (select count(pg_tablespace_location(oid)) from pg_tablespace)";

  /** The exit status of psql when it has connected, and the statement has failed. */
  private static final int STATEMENT_FAILED = 1;

  private final Host host;
  private final Runner runner;
  private final Address address;
  private final boolean otherSite;
  private final boolean asWalSender;

  /**
   * @param version the major version
   * @param oldest as in {@link Job.Result.Inspected}
   */
  public record Facts(String system, long version, Wal wal, long oldest, long segmentSize) {}

  public Source(Host host, Runner runner, Address address) {
    this(host, runner, address, false);
  }

  private Source(Host host, Runner runner, Address address, boolean asWalSender) {
    this.host = host;
    this.runner = runner;
    this.address = address;
    // A following site has no primary of its own, and its mark may lack a new remote server.
    this.otherSite = host.remote().has(address) || host.remote().own().state().follows();
    this.asWalSender = asWalSender;
  }

  /** Returns whether the server belongs to the other site, and is asked with the sites' login. */
  public boolean isAtOtherSite() {
    return otherSite;
  }

  /** Returns whether clone_command, which knows only this site, makes a copy of this server. */
  public boolean isClonedByCommand() {
    return !otherSite && !host.settings().cloneCommand().isEmpty();
  }

  /** Returns this server as asked through WAL senders, which max_connections does not limit. */
  public Source throughWalSenders() {
    return new Source(host, runner, address, true);
  }

  /** Returns the name under which a node is cloned. No node can have it, so it never counts. */
  public static String applicationName(String node) {
    return "clone." + node;
  }

  /** Returns the connection string for a clone, which clone_command may pass through a shell. */
  public String conninfo() {
    return conninfo("options=" + LOCAL_COMMIT);
  }

  /**
   * Returns the connection string for pg_basebackup. The server's wal_sender_timeout is as short as
   * ttl, and the copy may keep its own disk busy for longer than that.
   */
  public String backupConninfo() {
    long timeoutMs = Math.max(BACKUP_SILENCE_MS, host.settings().policy().ttlMs());
    return conninfo(
        SessionSettings.parameter(
            sessionSettings().options() + " -cwal_sender_timeout=" + timeoutMs));
  }

  /** Returns the command that copies the server, with these further options. */
  public List<String> baseBackup(List<String> options) {
    List<String> command = new ArrayList<>(List.of(host.program("pg_basebackup")));
    command.addAll(options);
    // The server builds the manifest in a temporary file, which temp_file_limit may forbid.
    command.add("--no-manifest");
    command.addAll(List.of("-w", "-c", "fast", "-d", backupConninfo(), "--label=" + CLONE_LABEL));
    return command;
  }

  /**
   * Prepares a process for {@link #baseBackup}. pg_basebackup drops the empty password of the
   * sites' login, so it would send the other site a password that is meant for this one.
   */
  public ProcessBuilder backupProcess(List<String> command) {
    ProcessBuilder builder = host.process(command);
    if (otherSite) {
      LibpqEnvironment.removePasswords(builder.environment());
    }
    return builder;
  }

  /** Returns the connection string for queries and for pg_rewind. */
  public String queryConninfo() {
    return conninfo(SessionSettings.parameter(sessionSettings().options()));
  }

  private SessionSettings sessionSettings() {
    return SessionSettings.ofAnyRole(host.version());
  }

  private String conninfo(String options) {
    return host.conninfo(
        address,
        otherSite,
        "dbname=postgres application_name="
            + applicationName(host.settings().node())
            + " connect_timeout=3 keepalives_idle=5 keepalives_interval=2 keepalives_count=3"
            + " tcp_user_timeout=10000 "
            + options);
  }

  /** Logs in as pg_rewind and a standby do, and fails unless the server accepts writes. */
  public Facts inspect() throws IOException, OperationException {
    return inspect(/* primaryOnly= */ true);
  }

  private Facts inspect(boolean primaryOnly) throws IOException, OperationException {
    String[] server =
        value(
                "concat_ws(' ', pg_is_in_recovery()::int,"
                    + " current_setting('server_version_num')::int / 10000,"
                    + " pg_size_bytes(current_setting('wal_segment_size')),"
                    + " case when has_function_privilege('pg_ls_dir(text, boolean, boolean)',"
                    + " 'execute') then 1 else 0 end)")
            .split(" ");
    if (server.length != 4 || (primaryOnly && !server[0].equals("0"))) {
      throw new OperationException(address + " is in recovery: waiting until it accepts writes");
    }
    Matcher identity = IDENTITY.matcher(replicationCommand("IDENTIFY_SYSTEM"));
    if (!identity.find()) {
      throw unexpected();
    }
    long timeline = Long.parseLong(identity.group(2));
    List<Position> forks = List.of();
    if (timeline > 1) {
      forks =
          TimelineHistory.parse(
              replicationCommand("TIMELINE_HISTORY " + timeline).replace('|', '\n'));
    }
    String oldest = "";
    if (server[3].equals("1")) {
      oldest =
          value(
              "(select min(substr(f, 9) collate \"C\") from pg_ls_dir('pg_wal', true, true) f"
                  + " where f ~ '^[0-9A-F]{24}$')");
    }
    return new Facts(
        identity.group(1),
        Text.number(server[1]),
        new Wal(new Position(timeline, TimelineHistory.parseLsn(identity.group(3))), forks),
        oldest.matches("\\p{XDigit}{16}")
            ? WalDirectory.startOf("00000000" + oldest, Text.number(server[2]))
            : 0,
        Text.number(server[2]));
  }

  /**
   * Returns the lowest LSN from which a standby can catch up by streaming; 0 if unknown. A WAL
   * sender reads the end of a timeline from the next one's first segment, which can be missing
   * after a restore, or after two promotions in one segment.
   */
  public long streamableFrom(Facts facts) throws IOException, OperationException {
    List<Position> forks = facts.wal().forks();
    if (facts.oldest() == 0 || forks.stream().noneMatch(fork -> fork.lsn() > facts.oldest())) {
      return facts.oldest();
    }
    List<String> segments = listSegments("pg_wal");
    long next = facts.wal().end().timeline();
    for (Position fork : forks.reversed()) {
      if (fork.lsn() % facts.segmentSize() != 0
          && !segments.contains(WalDirectory.segmentAt(next, fork.lsn(), facts.segmentSize()))) {
        return Math.max(facts.oldest(), fork.lsn());
      }
      next = fork.timeline();
    }
    return facts.oldest();
  }

  /**
   * Makes a quiet primary write a record if its WAL ends before this LSN. pg_rewind demands
   * recovery up to the place of the next record, which lies beyond the end of the WAL if a page
   * header comes first.
   */
  public void writeUpTo(long lsn) throws IOException, OperationException {
    values(
        "pg_current_xact_id()",
        "where pg_current_wal_flush_lsn() < '" + Position.format(lsn) + "'");
  }

  /** Logs in as a standby and pg_rewind would, whatever the role of the other server. */
  public void tryLogins() throws IOException, OperationException {
    tryReplicationLogin();
    value("1");
  }

  /** Logs in as a standby would. */
  public void tryReplicationLogin() throws IOException, OperationException {
    replicationCommand("IDENTIFY_SYSTEM");
  }

  /** Returns whether either of those logins needs a password. */
  boolean asksForPassword() throws IOException {
    String target = queryConninfo() + " password='' passfile=/dev/null/none replication=";
    for (String replication : List.of("true", "false")) {
      Runner.Output login =
          runner.run(10, host.program("psql"), "-Xw", "-c", "SHOW port", target + replication);
      if (login.lines().stream().anyMatch(line -> line.contains(LoginAdvice.NO_PASSWORD))) {
        return true;
      }
    }
    return false;
  }

  /**
   * Runs the queries of a rewind and a clone, whatever the role of the other server.
   *
   * @return its server_version_num
   */
  public long rehearse() throws IOException, OperationException {
    inspect(/* primaryOnly= */ false);
    tablespaces();
    value(AS_PG_REWIND);
    return Text.number(value("current_setting('server_version_num')"));
  }

  public Optional<BadPages> badPages() throws IOException, OperationException {
    return BadPages.parse(value(BadPages.EXPRESSION));
  }

  /**
   * Returns the backup_label with which the server's files were last restored, cloned or rewound;
   * empty if they never were, or the role may not read it.
   */
  public String originLabel() throws IOException, OperationException {
    return smallFile("backup_label.old");
  }

  /**
   * Returns a text file of the data directory on one line; empty if there is none, or the role may
   * not read it.
   */
  public String smallFile(String name) throws IOException, OperationException {
    return mayReadFiles()
        ? value(
            "translate(encode(pg_read_binary_file('%s', 0, 4096, true), 'escape'), chr(10), ' ')"
                .formatted(name))
        : "";
  }

  /** Returns a file of the data directory, through any link; nothing if there is none. */
  public Optional<byte[]> wholeFile(String name) throws IOException, OperationException {
    Path sent = host.state("fetched");
    String file = SqlSession.literal(name);
    long size =
        Text.number(
            value("(select size from pg_stat_file(%s, true) where not isdir)".formatted(file)));
    if (size < 0) {
      return Optional.empty();
    } else if (size > MAX_FILE_BYTES) {
      throw new OperationException("the primary's " + name + " is too large", "shorten it");
    }
    try {
      download(name, size, sent);
      if (runner.cancelled()) {
        throw new OperationException("it was cancelled");
      }
      return Optional.of(Files.readAllBytes(sent));
    } finally {
      Disk.deleteEntry(sent);
    }
  }

  /** Returns the names in a directory below the data directory; none if it does not exist. */
  public List<String> list(String directory) throws IOException, OperationException {
    return values("f", "from pg_ls_dir(" + SqlSession.literal(directory) + ", true, false) f");
  }

  public boolean mayReadFiles() throws IOException, OperationException {
    String function = "pg_read_binary_file(text, bigint, bigint, boolean)";
    return value("has_function_privilege('" + function + "', 'execute')::int").equals("1");
  }

  /** Returns the location of each tablespace by its OID. */
  public Map<String, Path> tablespaces() throws IOException, OperationException {
    Map<String, Path> locations = new TreeMap<>();
    for (String row :
        values(
            "oid, ' ', pg_tablespace_location(oid)",
            "from pg_tablespace where pg_tablespace_location(oid) like '/%'")) {
      String[] columns = row.split(" ", 2);
      if (columns.length != 2 || Text.number(columns[0]) < 0) {
        throw unexpected();
      }
      locations.put(columns[0], Path.of(columns[1]));
    }
    return locations;
  }

  /** Like {@link #inspect}, and fails unless the local programs can run a copy of the server. */
  public Facts inspectForCopy() throws IOException, OperationException {
    Facts facts = inspect();
    if (facts.version() != host.version()) {
      throw new OperationException(
          "%s runs PostgreSQL %s, but bin_directory has %s"
              .formatted(address, facts.version(), host.version()),
          "correct it in %s, and restart rale-pg".formatted(host.settings().file()));
    }
    requireTablespaces();
    return facts;
  }

  /** A copy of a primary that has lost a tablespace would replace the last copy of its files. */
  private void requireTablespaces() throws IOException, OperationException {
    for (Path link : Disk.list(host.data().file("pg_tblspc"))) {
      long oid = Text.number(Disk.name(link));
      if (oid > 0 && host.data().layout().hasTablespace(Disk.name(link))) {
        List<String> lost =
            values(
                "spcname",
                ("from pg_tablespace where oid = %s and not exists (select from"
                        + " pg_ls_dir('pg_tblspc/' || oid, true, false) f where f ~ '^PG_%s_')")
                    .formatted(oid, host.version()));
        if (!lost.isEmpty()) {
          throw new OperationException(
              "the primary lacks the files of tablespace %s, which this server has in %s"
                  .formatted(lost.getFirst(), Disk.real(link)),
              "restore or drop it on the primary");
        }
      }
    }
  }

  /** Returns the names of the WAL segments in a directory below the data directory. */
  public List<String> listSegments(String directory) throws IOException, OperationException {
    return values(
        "f",
        "from pg_ls_dir("
            + SqlSession.literal(directory)
            + ", true, false) f where f ~ '^[0-9A-F]{24}$' order by f desc");
  }

  /**
   * Returns whether a WAL segment has an excerpt; empty if the server lacks the segment, or the
   * role may not read it.
   */
  public Optional<Boolean> hasSameWal(String segment, WalExcerpt excerpt)
      throws IOException, OperationException {
    if (!mayReadFiles()) {
      return Optional.empty();
    }
    // A recycled file has an older page address.
    List<String> hashes =
        values(
            "encode(sha256(wal), 'hex')",
            ("from concat(%s) f, pg_read_binary_file(f, %s, %s, true) wal where wal is not null"
                    + " and encode(pg_read_binary_file(f, 8, 8, true), 'hex') = '%s'")
                .formatted(
                    SqlSession.literal("pg_wal/" + segment),
                    excerpt.offset(),
                    excerpt.length(),
                    excerpt.segmentAddress()));
    return hashes.stream().findFirst().map(excerpt.sha256()::equals);
  }

  /** Downloads a file of pg_wal, and fails unless its header fits the segment {@code usedAs}. */
  public void downloadSegment(String name, String usedAs, Facts primary, Path target)
      throws IOException, OperationException {
    download("pg_wal/" + name, primary.segmentSize(), target);
    if (runner.cancelled()
        || !new Segments(primary.wal(), primary.segmentSize())
            .matches(target, usedAs, primary.system())) {
      throw unexpected();
    }
  }

  /** Copies so many bytes, rounded up to a multiple of 1 MB, of a file below the data directory. */
  public void download(String file, long bytes, Path target)
      throws IOException, OperationException {
    String sql =
        "select encode(pg_read_binary_file(%s, at, 1048576, false), 'base64') from generate_series(0, %s - 1, 1048576) at"
            .formatted(SqlSession.literal(file), bytes);
    // The suffix keeps the name among those that PostgreSQL gives its temporary WAL files.
    Path encoded = Disk.withSuffix(target, "00000000");
    try {
      Runner.Output output =
          runner.run(
              DOWNLOAD_SECONDS,
              host.program("psql"),
              "-XwqAt",
              "-o",
              encoded.toString(),
              "-c",
              sql,
              queryConninfo());
      if (!output.succeeded()) {
        throw new OperationException(address + " did not send it: " + output.error());
      }
      try (BufferedReader in = Files.newBufferedReader(encoded);
          OutputStream out = new BufferedOutputStream(Files.newOutputStream(target))) {
        for (String line; (line = in.readLine()) != null; ) {
          out.write(Base64.getDecoder().decode(line));
        }
      } catch (IllegalArgumentException e) {
        throw unexpected();
      }
    } finally {
      Disk.deleteEntry(encoded);
    }
  }

  /** Returns the value of an SQL expression; empty for null. */
  public String value(String expression) throws IOException, OperationException {
    List<String> values = values(expression, "");
    if (values.size() != 1) {
      throw unexpected();
    }
    return values.getFirst();
  }

  /** Returns an expression for each row of a query, given from its FROM clause on. */
  List<String> values(String expression, String from) throws IOException, OperationException {
    String sql = "select concat('" + ROW + "', " + expression + ") " + from;
    return psql(sql, false).stream()
        .filter(line -> line.startsWith(ROW))
        .map(line -> line.substring(ROW.length()))
        .toList();
  }

  private String replicationCommand(String command) throws IOException, OperationException {
    return String.join("\n", psql(command, true));
  }

  private List<String> psql(String sql, boolean replication)
      throws IOException, OperationException {
    Runner.Output output = run(sql, replication, sessionSettings());
    if (!output.succeeded() && sessionSettings().areTooNew(output.error())) {
      output = run(sql, replication, sessionSettings().forAnyVersion());
    }
    if (output.succeeded()) {
      return output.lines();
    }
    String error = output.error().replaceFirst("^connection to server .*? failed: ", "");
    String user = otherSite ? Pairing.LOGIN : host.settings().replicationUser();
    if (output.code() == STATEMENT_FAILED) {
      throw new OperationException(
          "a query of %s failed on %s (%s)".formatted(user, address, error),
          "if it lacks a right, grant that in the database postgres");
    }
    String advice =
        otherSite
            ? LoginAdvice.forOtherSite(output.lines())
            : LoginAdvice.forPeer(host, output.lines(), replication);
    throw new OperationException(
        "%s could not connect to %s: %s (%s)".formatted(user, address, advice, error));
  }

  private Runner.Output run(String sql, boolean replication, SessionSettings settings)
      throws IOException {
    String target =
        conninfo(SessionSettings.parameter(settings.options()))
            + (replication ? " replication=true" : asWalSender ? " replication=database" : "");
    return runner.run(10, host.program("psql"), "-XwqAt", "-c", sql, target);
  }

  public OperationException unexpected() {
    return new OperationException(
        address + " gave an unexpected answer", "check that it is PostgreSQL");
  }
}
