package org.rale.pg.server.backup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.server.configuration.AccessRule;
import org.rale.pg.server.configuration.SharedBlock;
import org.rale.pg.server.data.PrivateServer;
import org.rale.pg.server.data.Staging;
import org.rale.pg.server.session.SqlSession;
import org.rale.postgres.BackupPolicy;
import org.rale.postgres.Cutover;
import org.rale.postgres.Position;
import org.rale.postgres.TypedOrder;

/** Recovers a backup in {@link Staging}, for a restore or to prove it. */
public final class Restore {
  private static final DateTimeFormatter TIMESTAMP =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSSSSS'+00'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private final OrderContext run;
  private final Host host;
  private final Staging staging;
  private final Path directory;
  private final BackupPolicy policy;
  private final Repository repository;

  private final RestorePlan.Target target;

  private Restore(OrderContext run, BackupPolicy policy, RestorePlan.Target target) {
    this.policy = policy;
    this.target = target;
    this.run = run;
    host = run.host();
    staging = run.staging();
    directory = staging.database();
    repository = Repository.of(run.tools(), policy);
  }

  public static Restore of(OrderContext run, TypedOrder.CheckRestore order) {
    return new Restore(
        run,
        order.policy(),
        new RestorePlan.Target(order.time().orElse(Instant.MAX), "", order.timeline()));
  }

  public static Restore of(OrderContext run, TypedOrder.VerifyBackup order) {
    return new Restore(run, order.policy(), new RestorePlan.Target(Instant.MAX, order.label(), 0));
  }

  /** Chooses the backup, and checks that this server has room for it. */
  public RestorePlan check(boolean leads) throws IOException, OperationException {
    if (leads) {
      archiveLatestWal();
    }
    RestorePlan plan = choose();
    staging.requireExchangeable();
    staging.requireRoomForCopy(plan.backup().bytes(), repository.tablespaces(plan.backup()));
    run.found("system", plan.backup().database().system());
    run.found("highest", plan.archive().highestTimeline());
    return plan;
  }

  public void prepare(TypedOrder.PrepareRestore order) throws IOException, OperationException {
    staging.begin(host.version());
    boolean leads = run.isLocal(order.checked().leader());
    RestorePlan plan = check(leads);
    boolean ownSettings = hasSettings() && (isOwn(plan) || order.checked().keepSettings());
    if (leads) {
      repository.restore(
          plan.backup(),
          directory,
          staging.locate(repository.tablespaces(plan.backup())),
          run::progress);
      staging.placeWal();
      Path configured = configure(plan, ownSettings);
      long timeline = order.reserved();
      reserve(plan, timeline);
      // Another database's tablespaces can only be in the way of local ones.
      boolean mayCreateTablespaces =
          !isOwn(plan)
              && Disk.list(host.data().file("pg_tblspc")).isEmpty()
              && host.data().kept().isEmpty();
      if (recover(plan, configured, mayCreateTablespaces) != timeline) {
        throw new OperationException(
            "another server has begun a timeline in the archive meanwhile: try again");
      }
      // Without archive_mode, a checkpoint would remove WAL that has yet to be archived.
      PrivateServer.tryStart(run.tools(), directory, configured, "archive_mode=on");
    }
    staging.complete(
        new Staging.Plan(
            run.order().id(), Cutover.Kind.RESTORE, host.programs(), plan.current(), ownSettings));
  }

  public void verify(boolean dryRun) throws IOException, OperationException {
    RestorePlan plan = choose();
    staging.requireRoom(plan.backup().bytes());
    if (dryRun) {
      return;
    }
    staging.begin(host.version());
    try {
      Map<String, Path> tablespaces = new TreeMap<>(repository.tablespaces(plan.backup()));
      tablespaces.replaceAll((oid, location) -> staging.file("tablespace-" + oid));
      repository.restore(plan.backup(), directory, tablespaces, run::progress);
      recover(plan, configure(plan, hasSettings()), /* mayCreateTablespaces= */ false);
    } finally {
      staging.discard();
    }
  }

  private boolean hasSettings() {
    return Files.exists(host.data().file("postgresql.conf"));
  }

  private boolean isOwn(RestorePlan plan) {
    return plan.backup().database().system().equals(run.cluster().system());
  }

  /** Recovery knows that it has reached a time only when it finds a later commit. */
  private void archiveLatestWal() throws IOException, OperationException {
    if (run.cluster().hasPrimary() && repository.catalog().belongsTo(run.cluster().system())) {
      run.progress("archiving the latest WAL");
      try {
        run.query(SqlSession.DATABASE, "select pg_current_xact_id()");
        repository.administer("check");
      } catch (SQLException | OperationException e) {
        // A damaged database is a reason for a restore, not against one.
        run.warn("could not archive the latest WAL: " + e.getMessage());
      }
    }
  }

  private RestorePlan choose() throws IOException, OperationException {
    Catalog catalog = repository.catalog();
    if (catalog.backups().isEmpty()) {
      throw new OperationException(
          "%s has no backup in the stanza %s: check that the repository is reachable from this server"
              .formatted(policy.path(), policy.stanza()));
    }
    RestorePlan plan =
        RestorePlan.choose(target, catalog, repository, run.cluster(), host.version());
    run.found("backup", plan.backup().label());
    run.found("bytes", plan.backup().bytes());
    run.found("timeline", plan.lineage().timeline());
    return plan;
  }

  /** Returns the directory with the postgresql.conf of the restored database. */
  private Path configure(RestorePlan plan, boolean ownSettings)
      throws IOException, OperationException {
    if (ownSettings) {
      staging.copyAlterations(directory);
      return host.data().path();
    }
    Path settings = directory.resolve("postgresql.conf");
    Path rules = directory.resolve("pg_hba.conf");
    if (!Files.exists(settings) || !Files.exists(rules)) {
      throw new OperationException("the backup has no configuration files: use --keep-settings");
    }
    // The cluster that the backup came from may still be writing to the archive.
    String obsolete =
        "(?im)^[ \\t]*(data_directory|hba_file|ident_file|recovery_target\\w*"
            + (isOwn(plan) ? "" : "|archive_(mode|command|library)|restore_command")
            + ")\\b.*\\n?";
    AutoConf auto = new AutoConf(directory);
    write(
        auto.file(),
        auto.usersLines().replaceAll(obsolete, "").replaceAll("(?m)^restore_command\\b.*\\n?", ""));
    String text = Files.readString(settings, StandardCharsets.ISO_8859_1).replaceAll(obsolete, "");
    if (isOwn(plan)) {
      write(settings, text);
    } else {
      write(settings, SharedBlock.withoutMarkers(text) + "\narchive_mode = off\n");
      String restored =
          SharedBlock.withoutMarkers(Files.readString(rules, StandardCharsets.ISO_8859_1));
      String forStandbys =
          AccessRule.in(Disk.read(host.data().file("pg_hba.conf"))).stream()
              .filter(
                  rule ->
                      rule.isForReplication(host.settings().replicationUser())
                          && !SharedBlock.rules(restored).contains(rule.text()))
              .map(rule -> rule.text() + "\n")
              .collect(Collectors.joining());
      write(rules, forStandbys + restored);
    }
    return directory;
  }

  private static void write(Path file, String latin1) throws IOException {
    Disk.replace(file, latin1.getBytes(StandardCharsets.ISO_8859_1));
  }

  /**
   * The files for the numbers in between may be archived again, so they must equal the archive's.
   */
  private void reserve(RestorePlan plan, long timeline) throws IOException, OperationException {
    WalDirectory wal = new WalDirectory(directory.resolve("pg_wal"));
    for (long number = plan.lineage().timeline() + 1; number < timeline; number++) {
      String history = plan.archive().history(number);
      if (!history.isEmpty()) {
        Disk.replace(wal.file(TimelineHistory.fileName(number)), history);
      }
    }
    wal.reserve(plan.lineage().timeline(), timeline);
  }

  /** Replays the WAL up to the target, shuts the database down, and returns its new timeline. */
  private long recover(RestorePlan plan, Path configured, boolean mayCreateTablespaces)
      throws IOException, OperationException {
    Path links = directory.resolve("pg_tblspc");
    if (!mayCreateTablespaces) {
      // Replaying CREATE TABLESPACE would link to the running server's files, and then overwrite
      // them.
      Files.setPosixFilePermissions(links, PosixFilePermissions.fromString("r-x------"));
    }
    Disk.unmark(directory.resolve("standby.signal"));
    Disk.mark(directory.resolve("recovery.signal"));
    try (PrivateServer server =
        PrivateServer.start(run.tools(), directory, configured, recoverySettings(plan))) {
      server.awaitReady(segment -> run.progress("replaying the WAL segment " + segment));
      server.query("select count(*) from pg_class");
      server.stop();
    } catch (OperationException e) {
      throw new OperationException(
          "the recovery has failed. %s. It needs a commit after the target, and a backup after any CREATE TABLESPACE"
              .formatted(e.text()));
    }
    Disk.createPrivate(links);
    for (Path link : Disk.list(links)) {
      // Replay could not remove the link of a tablespace that was dropped.
      if (!new DataLayout(directory).hasTablespace(Disk.name(link))) {
        Disk.unmark(link);
      }
    }
    long timeline = host.directory(directory).control().timeline();
    List<Position> forks =
        new WalDirectory(directory.resolve("pg_wal")).endingAt(timeline, 0).forks();
    long reached = forks.isEmpty() ? 0 : forks.get(forks.size() - 1).lsn();
    // PostgreSQL takes a segment that it can't fetch for the end of the archive.
    if (target.isLatest() && reached <= plan.lineage().lastSegment()) {
      throw new OperationException(
          "the recovery stopped at %s, before the end of the archive: run pgbackrest verify"
              .formatted(Position.format(reached)));
    }
    run.found("lsn", Position.format(reached));
    return timeline;
  }

  private List<String> recoverySettings(RestorePlan plan) throws IOException, OperationException {
    long timeline = plan.lineage().timeline();
    List<String> settings = new ArrayList<>();
    for (String suffix : List.of("", "_lsn", "_name", "_xid")) {
      settings.add("recovery_target" + suffix + "=");
    }
    settings.addAll(
        List.of(
            "recovery_target_time=" + (target.isLatest() ? "" : TIMESTAMP.format(target.time())),
            "recovery_target_timeline="
                + (plan.archive().history(timeline).isEmpty() ? "current" : timeline),
            "recovery_target_inclusive=on",
            "recovery_target_action=promote",
            "recovery_min_apply_delay=0",
            "hot_standby=off",
            // There is no archive_command, so the WAL of the new timeline waits for the real
            // server.
            "archive_mode=on",
            "restore_command=" + policy.restoreCommand() + " --no-archive-async --repo=1"));
    return settings;
  }
}
