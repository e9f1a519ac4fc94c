package org.rale.pg.backup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.TaskProgress;
import org.rale.agentkeys.Text;
import org.rale.pg.backup.RestorePlan.Stop;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.server.data.PrivateServer;
import org.rale.pg.server.session.SessionSettings;
import org.rale.pg.server.session.SqlSession;

/**
 * Recovers the backup that lies in DATA.staging, and examines the result.
 *
 * @param configured the directory with its postgresql.conf
 */
record StagedRecovery(
    OrderContext run,
    Path configured,
    String restoreCommand,
    Lineage lineage,
    Catalog.Backup backup) {
  private static final DateTimeFormatter TIMESTAMP =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSSSSS'+00'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /** Names are in hexadecimal, because they may contain anything, in any encoding. */
  private static final String CONTENTS =
      """
      select 'commit ' || (extract(epoch from pg_last_xact_replay_timestamp()) * 1000000)::bigint
      union all select case when datconnlimit = -2 then 'invalid ' else 'database ' end
        || encode(namesend(datname), 'hex') from pg_database where datallowconn or datconnlimit = -2
      union all select 'timeline ' || prev_timeline_id from pg_control_checkpoint()
      union all select 'tablespace ' || oid from pg_tablespace where spcname !~ '^pg_'
      """;

  /**
   * ALTER SUBSCRIPTION would need a session in each database, and would run its event triggers. The
   * names are in hexadecimal too.
   */
  private static final String DISABLE_SUBSCRIPTIONS =
      """
      set transaction_read_only = off;
      set lock_timeout = '10s';
      update pg_subscription set subenabled = false from pg_database d
        where subenabled and d.oid = subdbid
        returning encode(namesend(subname), 'hex') || ' ' || encode(namesend(datname), 'hex')
      """;

  /**
   * @param timeline the new one
   * @param ended the timeline and the end of the last record that was replayed
   * @param lastCommit empty if none was replayed
   * @param halfDropped the databases and tablespaces whose removal had begun
   * @param unopened why each other database that allows connections refused one
   * @param disabled the subscriptions that were enabled in the backup, and no longer are
   */
  record Result(
      long timeline,
      Position ended,
      Optional<Instant> lastCommit,
      List<String> halfDropped,
      List<String> unopened,
      List<String> disabled) {}

  /** Replays the WAL, opens each database, and shuts the server down. */
  Result until(Stop stop, boolean mayCreateTablespaces, boolean disableSubscriptions)
      throws IOException, OperationException {
    Path directory = run.staging().database();
    Path links = directory.resolve("pg_tblspc");
    if (!mayCreateTablespaces) {
      // Replaying CREATE TABLESPACE would link to the running server's files, and then overwrite
      // them.
      Files.setPosixFilePermissions(links, PosixFilePermissions.fromString("r-x------"));
    }
    Disk.unmark(directory.resolve("standby.signal"));
    Disk.mark(directory.resolve("recovery.signal"));
    List<String> contents;
    List<String> unopened = new ArrayList<>();
    List<String> disabled = new ArrayList<>();
    try (PrivateServer server =
        PrivateServer.start(run.tools(), directory, configured, settings(stop))) {
      server.awaitReady(segment ->
          run.progress(
              "replaying the WAL segment " + segment,
              new TaskProgress(
                  TaskProgress.Task.REPLAY,
                  WalDirectory.isSegment(segment)
                      ? lineage.segments().startOf(segment) - backup.begin()
                      : 0,
                  Text.UNKNOWN)));
      contents = onSharedCatalogs(server, CONTENTS);
      for (String hex : values(contents, "database")) {
        run.progress("opening " + database(hex));
        Runner.Output opened =
            query(server, hex.replaceAll("..", "%$0"), "select count(*) from pg_class");
        if (!opened.succeeded()) {
          unopened.add("%s (%s)".formatted(database(hex), opened.error()));
        }
      }
      if (disableSubscriptions) {
        onSharedCatalogs(server, DISABLE_SUBSCRIPTIONS).stream()
            .filter(line -> line.matches("\\p{XDigit}+ \\p{XDigit}+"))
            .map(line -> line.split(" ", 2))
            .map(names -> "the subscription " + quoted(names[0]) + " in " + database(names[1]))
            .forEach(disabled::add);
      }
      server.stop();
    } catch (OperationException e) {
      throw new OperationException(
          "the recovery has failed. %s. It needs sound WAL up to the target, and a backup after any CREATE TABLESPACE"
              .formatted(e.text()));
    }
    Disk.createPrivate(links);
    DataLayout layout = new DataLayout(directory);
    for (Path link : Disk.list(links)) {
      // Replay could not remove the link of a tablespace that was dropped.
      if (!layout.hasTablespace(Disk.name(link))) {
        Disk.unmark(link);
      }
    }
    List<String> halfDropped =
        new ArrayList<>(
            values(contents, "invalid").stream().map(StagedRecovery::database).toList());
    for (String oid : values(contents, "tablespace")) {
      if (!layout.hasTablespace(oid)) {
        halfDropped.add("the tablespace " + oid);
      }
    }
    Optional<Instant> lastCommit =
        values(contents, "commit").stream()
            .findFirst()
            .map(micros -> Instant.EPOCH.plus(Text.number(micros), ChronoUnit.MICROS));
    Position begin = begin(directory);
    // The history file names the target timeline instead, even if the recovery never got there.
    long replayed = values(contents, "timeline").stream().findFirst().map(Text::number).orElse(0L);
    removeAbandonedWal(new WalDirectory(directory.resolve("pg_wal")), begin);
    // PostgreSQL does not note the time of a record that is its target.
    return new Result(
        begin.timeline(),
        new Position(replayed, begin.lsn()),
        lastRecord(stop).map(WalEvents.Event::time).or(() -> lastCommit),
        halfDropped,
        unopened,
        disabled);
  }

  private List<String> onSharedCatalogs(PrivateServer server, String sql)
      throws IOException, OperationException {
    Runner.Output output = query(server, SqlSession.DATABASE, sql);
    return output.succeeded()
        ? output.lines()
        : run.tools().require(server.psql("--dbname=template1", "--command=" + sql));
  }

  /**
   * @param database as in a URI
   */
  private Runner.Output query(PrivateServer server, String database, String sql)
      throws IOException {
    ProcessBuilder psql =
        run.tools().process(server.psql("--dbname=postgresql:///" + database, "--command=" + sql));
    // What the database's owner has set for it must neither run code nor pass for damage.
    psql.environment().merge("PGOPTIONS", SessionSettings.NO_LIBRARIES, String::concat);
    return run.tools().run(psql);
  }

  private static List<String> values(List<String> contents, String kind) {
    return contents.stream()
        .filter(line -> line.matches(kind + " \\p{XDigit}+"))
        .map(line -> line.substring(kind.length() + 1))
        .toList();
  }

  private static String database(String hex) {
    return "the database " + quoted(hex);
  }

  private static String quoted(String hex) {
    return "\"" + new String(HexFormat.of().parseHex(hex), StandardCharsets.UTF_8) + "\"";
  }

  private Position begin(Path directory) throws IOException, OperationException {
    long timeline = run.host().directory(directory).control().timeline();
    List<Position> forks =
        new WalDirectory(directory.resolve("pg_wal")).endingAt(timeline, 0).forks();
    return new Position(timeline, forks.isEmpty() ? 0 : forks.getLast().lsn());
  }

  /**
   * Removes the copy of the archived segment in which the recovery has stopped. If that was before
   * a promotion, the history file still lets the old timeline run up to that promotion, so a WAL
   * sender would give a standby the commits after the target.
   */
  private void removeAbandonedWal(WalDirectory wal, Position begin) throws IOException {
    for (String name : wal.names()) {
      if (WalDirectory.isSegment(name)
          && WalDirectory.timelineOf(name) < begin.timeline()
          && lineage.segments().startOf(name) >= lineage.segments().floor(begin.lsn())) {
        Disk.unmark(wal.file(name));
        Disk.deleteEntry(wal.status(name + ".done"));
      }
    }
  }

  private Optional<WalEvents.Event> lastRecord(Stop stop) {
    return stop instanceof Stop.After after
        ? Optional.of(after.commit()).filter(commit -> commit.lsn() >= backup.end().lsn())
        : Optional.empty();
  }

  private List<String> settings(Stop stop) {
    List<String> settings = new ArrayList<>();
    for (String suffix : List.of("", "_lsn", "_name", "_time", "_xid")) {
      settings.add("recovery_target" + suffix + "=");
    }
    switch (stop) {
      case Stop.AtTime(Instant time) ->
          settings.add("recovery_target_time=" + TIMESTAMP.format(time));
      case Stop.AtBackup(long end) when end > backup.end().lsn() ->
          settings.add("recovery_target_lsn=" + Position.format(end));
      case Stop.AtBackup _, Stop.After _ ->
          settings.add(
              lastRecord(stop)
                  .map(commit -> "recovery_target_lsn=" + Position.format(commit.lsn()))
                  .orElse("recovery_target=immediate"));
      case Stop.AtEnd _ -> {}
    }
    settings.addAll(
        List.of(
            "recovery_target_timeline="
                + (lineage.fork().timeline() == 0 ? "current" : lineage.timeline()),
            "recovery_target_inclusive=" + !(stop instanceof Stop.AtBackup),
            // Only the checkpoint that ends the recovery has the timeline that was replayed.
            "checkpoint_timeout=1d",
            "archive_timeout=0",
            "recovery_target_action=promote",
            "recovery_min_apply_delay=0",
            "hot_standby=off",
            // There is no archive_command, so the WAL of the new timeline waits for the real
            // server.
            "archive_mode=on",
            "restore_command=" + withoutFallback()));
    return settings;
  }

  /**
   * If PostgreSQL can't fetch the first segment of a timeline, it takes the parent's, and follows
   * that beyond the fork. So the command withholds those files.
   */
  private String withoutFallback() {
    List<String> withheld = new ArrayList<>(List.of("none"));
    for (Position fork : lineage.wal().forks()) {
      String name = WalDirectory.segmentAt(fork.timeline(), fork.lsn(), lineage.segments().size());
      if (fork.lsn() >= backup.begin() && !lineage.fileAt(fork.lsn()).equals(Optional.of(name))) {
        withheld.add(name);
      }
    }
    return "case %f in " + String.join("|", withheld) + ") exit 1;; esac; " + restoreCommand;
  }
}
