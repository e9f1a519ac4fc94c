package org.rale.pg.supervisor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Order;
import org.rale.pg.backup.Catalog;
import org.rale.pg.backup.Repository;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Runner;
import org.rale.pg.server.configuration.ArchiveCommand;
import org.rale.pg.server.session.Tools;
import org.rale.process.Until;

/** A repository of pgBackRest for the {@link JobTests}, with a primary that archives to it. */
public record TestRepository(BackupPolicy policy, TestServer primary) {
  /** A reading costs seconds for each full backup, so only the tests that need one ask for it. */
  private static final BackupPolicy.Reading UNREAD = BackupPolicy.Reading.NO;

  public static TestRepository create(TestCluster cluster, Layout layout) throws Exception {
    return create(cluster, Installation.CURRENT, layout);
  }

  /** Does what {@code rale-pg backup enable} does, but takes no backup. */
  public static TestRepository create(TestCluster cluster, Installation installation, Layout layout)
      throws Exception {
    // No scheduled time passes during the test.
    LocalTime dailyAt = LocalTime.now(ZoneOffset.UTC).minusHours(1).truncatedTo(ChronoUnit.MINUTES);
    BackupPolicy policy =
        new BackupPolicy(
            BackupPolicy.Location.DIRECTORY,
            cluster.shared("repository").toString(),
            "main",
            dailyAt,
            2,
            UNREAD);
    return enable(cluster, installation, layout, policy);
  }

  /** Like {@link #create}, with a pgbackrest.conf that has these lines, and without a schedule. */
  public static TestRepository configured(TestCluster cluster, String... lines) throws Exception {
    Path file = cluster.shared("etc").resolve("pgbackrest.conf");
    Files.writeString(file, "[global]\nlog-level-file=off\n" + String.join("\n", lines) + "\n");
    // All tests share the directory of pgBackRest's locks, which are named after the stanza.
    String stanza = UUID.randomUUID().toString().substring(0, 8);
    return enable(
        cluster,
        Installation.CURRENT,
        Layout.PLAIN,
        new BackupPolicy(
            BackupPolicy.Location.CONFIGURATION, file.toString(), stanza, null, 0, UNREAD));
  }

  private static TestRepository enable(
      TestCluster cluster, Installation installation, Layout layout, BackupPolicy policy)
      throws Exception {
    TestServer primary = cluster.primary(installation, layout, "archive_mode = on");
    TestRepository repository = new TestRepository(policy, primary);
    primary.complete(Order.Task.CREATE_STANZA, repository.argument());
    primary.configure(
        ArchiveCommand.restrictToAgents(
            "archive_command = '%s'".formatted(policy.archiveCommand())));
    primary.sql("select pg_reload_conf()");
    primary.await("it archives", () -> !primary.value("show archive_command").isEmpty());
    return repository;
  }

  public TestRepository with(BackupPolicy.Reading reading) {
    return new TestRepository(
        new BackupPolicy(
            policy.location(),
            policy.path(),
            policy.stanza(),
            policy.dailyAt(),
            policy.keep(),
            reading),
        primary);
  }

  /** Lets a server that is not started yet read the archive, and know that backups are enabled. */
  public void introduceTo(TestServer server) throws IOException {
    server.configure("restore_command = '%s'".formatted(policy.restoreCommand()));
    Disk.replace(server.data().beside(Sibling.BACKUP_SCHEDULE), policy.encode());
  }

  /**
   * Returns the arguments of a restore in place whose plan has promised that the present database
   * is archived.
   */
  public String[] inPlace(boolean alone, String... more) {
    return Stream.concat(
            Stream.of(argument(), "in-place=true", "archive=" + policy.encode(), "alone=" + alone),
            Stream.of(more))
        .toArray(String[]::new);
  }

  /** Returns the argument by which an order names this repository. */
  public String argument() {
    return "policy=" + policy.encode();
  }

  /** Returns the argument for a restore to the present moment. */
  public static String now() {
    return "micros=" + ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
  }

  /** Takes a backup, and returns its label once the present can be restored from it. */
  public String backUp() {
    Order.Reply reply = primary.complete(Order.Task.TAKE_BACKUP, argument());
    Until.holds(
        "the backup's last second is over",
        () -> Instant.now().getEpochSecond() >= reply.number("ended"));
    return reply.text("backup");
  }

  public List<Catalog.Backup> backups() throws Exception {
    return Repository.of(new Tools(primary.host(), new Runner(primary.host())), policy)
        .catalog()
        .backups();
  }

  /** Has the primary archive its current WAL segment, and returns the file in the repository. */
  public Path archiveWal() throws Exception {
    String segment = primary.switchWal();
    primary.await(
        segment + " is archived",
        () -> Files.exists(primary.data().file("pg_wal/archive_status/" + segment + ".done")));
    return archived(segment + "-").get(0);
  }

  /** Returns the files of the archive whose names begin like this. The archiver must be idle. */
  public List<Path> archived(String prefix) throws IOException {
    try (Stream<Path> files = Files.walk(Path.of(policy.path(), "archive"))) {
      return files.filter(file -> Disk.name(file).startsWith(prefix)).toList();
    }
  }
}
