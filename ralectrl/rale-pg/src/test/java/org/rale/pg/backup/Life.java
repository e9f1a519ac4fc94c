package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.rale.agentkeys.BackupHold;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Order;
import org.rale.pg.backup.Ledger.Moment;
import org.rale.pg.host.Disk;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.data.PrivateServer;
import org.rale.pg.server.session.Tools;
import org.rale.pg.supervisor.Initdb;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;
import org.rale.process.Until;

/** What happens to a database and its repository. Every step is entered in a {@link Ledger}. */
final class Life {
  /** The last part of a segment's name is zero at each multiple of this. */
  private static final long FOUR_GB = 1L << 32;

  final Ledger ledger = new Ledger();
  final List<String> story = new ArrayList<>();

  private final TestCluster cluster;
  private final SplittableRandom random;
  private final Initdb initdb;
  private final Set<Path> seen = new HashSet<>();

  /** The policies that an administrator has chosen, the newest last. */
  private final List<BackupPolicy> chosen = new ArrayList<>();

  /** The labels of the backups that were taken, and have not been seen to expire. */
  private final NavigableSet<String> unexpired = new TreeSet<>();

  /** The full backups whose damage must be known after the next backup. */
  private final Set<String> harmed = new TreeSet<>();

  /** Those whose damage only a reading could find, and none has been able to run. */
  private final Set<String> garbled = new TreeSet<>();

  private TestRepository repository;
  private Set<String> contents = new TreeSet<>();
  private long timeline = 1;

  Life(TestCluster cluster, SplittableRandom random) throws Exception {
    this.cluster = cluster;
    this.random = random;
    int megabytes = any(List.of(1, 1, 2, 2, 4, 16, 32));
    long size = (long) megabytes << 20;
    long boundary = random.nextInt(3) * FOUR_GB;
    initdb = new Initdb(megabytes, random.nextBoolean(), Math.max(0, boundary - (8 << 20) - size));
    story.add(initdb.toString());
    cluster.use(initdb);
    repository = TestRepository.create(cluster, Layout.PLAIN).with(BackupPolicy.Reading.AUTO);
    chosen.add(repository.policy());
    readPolicy(primary());
    createOrDrop("database");
    long firstBackup = boundary - any(List.of(0, 0, 0, 2)) * size;
    while (TimelineHistory.parseLsn(primary().value("select pg_current_wal_lsn()")) < firstBackup) {
      repository.archiveWal();
    }
    backUp(true);
  }

  TestRepository repository() {
    return repository;
  }

  TestServer primary() {
    return repository.primary();
  }

  <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  void insert() throws Exception {
    String word = "row" + ledger.moments.size();
    primary().insert(word);
    contents.add(word);
    enter("insert", null);
  }

  /** Drops the "table" or "database" if there is one, and otherwise creates one. */
  void createOrDrop(String kind) throws Exception {
    String name =
        contents.stream()
            .filter(each -> each.startsWith(kind))
            .findFirst()
            .orElse(kind + ledger.moments.size());
    String statement = "drop " + kind + " " + name;
    if (!contents.remove(name)) {
      contents.add(name);
      statement = "create " + kind + " " + name + (kind.equals("table") ? " ()" : "");
    }
    primary().sql(statement);
    enter(statement, null);
  }

  /** Does what {@code backup enable --keep} does. */
  void changeKeep() throws Exception {
    chosen.add(repository.policy().withKeep(1 + random.nextInt(5)));
    repository = new TestRepository(chosen.getLast(), primary());
    cluster.remove(Key.BACKUP_HOLD.path());
    readPolicy(primary());
    story.add("keep " + chosen.getLast().keep());
  }

  /** Brings back any policy, as a restore of the store does. */
  void restoreStore() throws Exception {
    repository = new TestRepository(any(chosen), primary());
    cluster.put(Key.BACKUP_HOLD.path(), BackupHold.UNCONFIRMED.encode());
    readPolicy(primary());
    story.add(
        "store restored with keep %d, %s"
            .formatted(repository.policy().keep(), BackupHold.of(cluster.state())));
  }

  /** Does what the server's agent does with the store's policy. */
  private void readPolicy(TestServer server) throws IOException {
    KnownSchedule schedule = new KnownSchedule(server.host());
    BackupHold hold = schedule.review(repository.policy(), cluster.state());
    if (hold != BackupHold.NONE) {
      cluster.put(Key.BACKUP_HOLD.path(), hold.encode());
    }
    schedule.update(repository.policy(), cluster.state());
  }

  /** Fails if a backup has expired that the newest policy keeps. */
  void judgeExpiry() {
    String oldestKept =
        unexpired.descendingSet().stream()
            .filter(label -> label.endsWith("F") && !harmed.contains(label))
            .skip(chosen.getLast().keep() - 1)
            .findFirst()
            .orElse("");
    Path backups = Path.of(repository.policy().path(), "backup/main");
    List<String> expired =
        unexpired.stream().filter(label -> Files.notExists(backups.resolve(label))).toList();
    assertThat(expired)
        .as("the expired backups, with --keep %d", chosen.getLast().keep())
        .allMatch(label -> label.compareTo(oldestKept) < 0 || isHarmed(Soundness.fullOf(label)));
    expired.forEach(unexpired::remove);
  }

  /** Fails if a new backup has left damage unnoticed, is built on it, or has seen some in vain. */
  private void judgeFindings(String taken) throws Exception {
    Soundness soundness = trial().soundness();
    assertThat(harmed).doesNotContain(Soundness.fullOf(taken));
    assertThat(soundness.fulls().limit(10).filter(harmed::contains)).allMatch(soundness::isBroken);
    // A harmed segment may be one that a backup needs.
    assertThat(soundness.fulls().filter(soundness::isBroken))
        .allMatch(label ->
            isHarmed(label) || soundness.damage(label).orElseThrow().contains("WAL segment"));
  }

  private boolean isHarmed(String full) {
    return harmed.contains(full) || garbled.contains(full);
  }

  private DamageTrial trial() {
    return new DamageTrial(repository, Path.of(repository.policy().path()));
  }

  /** Removes, shortens or garbles any file of any full backup. Only a reading finds the last. */
  void harmFullBackup() throws Exception {
    DamageTrial trial = trial();
    String label = any(trial.soundness().fulls().toList());
    List<Path> files = trial.files(label);
    if (isHarmed(label)) {
      return;
    }
    Path file = any(files);
    String harm = any(List.of("removed", "shortened", "garbled"));
    story.add("%s %s of %s".formatted(harm, trial.directory(label).relativize(file), label));
    repository.backups().stream()
        .filter(each -> each.label().startsWith(label))
        .forEach(each -> ledger.damaged.add(directory(each)));
    harmed.add(label);
    switch (harm) {
      case "removed" -> Files.delete(file);
      case "shortened" -> DamageTrial.shorten(file);
      default -> {
        DamageTrial.garble(file);
        try {
          new BackupAudit(trial.repository(), story::add).read(label, Repository.UNLIMITED);
          assertThat(trial.soundness().damage(label)).as("what the reading has found").isPresent();
        } catch (OperationException e) {
          // Before release 2.55, pgBackRest gives up if the archive's first segment is damaged.
          assertThat(ledger.damaged).as(e.text()).contains(Collections.min(segments()));
          harmed.remove(label);
          garbled.add(label);
        }
      }
    }
  }

  void backUp(boolean full) throws Exception {
    Catalog.Backup backup = takeBackup(full);
    enter("backup " + backup.label(), directory(backup));
  }

  /** Takes a backup that no commit follows. Its moment is the end that a listing prints. */
  void backUpQuietly(boolean full) throws Exception {
    Catalog.Backup backup = takeBackup(full);
    ledger.quiet.add(ledger.moments.size());
    enter("quiet backup " + backup.label(), ledger.last(), directory(backup), backup.ended());
  }

  private Path directory(Catalog.Backup backup) {
    return Path.of(repository.policy().path(), "backup/main", backup.label());
  }

  private Catalog.Backup takeBackup(boolean full) throws Exception {
    Order.Reply reply =
        primary().complete(Order.Task.TAKE_BACKUP, repository.argument(), "full=" + full);
    judgeFindings(reply.text("backup"));
    Until.holds(
        "the backup's last second is over",
        () -> Instant.now().getEpochSecond() >= reply.number("ended"));
    Catalog.Backup backup = backup(reply.text("backup"));
    unexpired.add(backup.label());
    judgeExpiry();
    String first = WalDirectory.segmentAt(timeline, backup.begin(), initdb.segmentSize());
    // The WAL before the backup expires without harming it.
    List<Path> before =
        segments().stream()
            .filter(file -> Disk.name(file).compareTo(first) < 0 && seen.add(file))
            .toList();
    ledger.last().wal().addAll(before);
    return backup;
  }

  /**
   * @param diverging whether commits are archived that the successor lacks, at times on a timeline
   *     that it has never seen
   */
  void failOver(boolean diverging) throws Exception {
    TestServer former = primary();
    TestServer successor = cluster.standbyOf(former);
    enter("clone", null);
    Moment shared = ledger.last();
    successor.catchUp(former);
    successor.stop();
    if (diverging) {
      if (random.nextInt(3) == 0) {
        failOver(false);
        former = primary();
      }
      insert();
      // Nothing could show the loss of a timeline's last segment, so this one is never harmed.
      seen.add(repository.archiveWal());
    }
    former.kill();
    cluster.forget(former);
    // With all of the archive, it would fetch the commit that it is meant to lack.
    successor.configure(
        "restore_command = 'echo %f | grep -q history && "
            + repository.policy().restoreCommand()
            + "'");
    successor.poll(new Command.Start(former.address(), ""));
    successor.await("it is a standby", () -> successor.poll().server() instanceof Server.Standby);
    timeline = nextTimeline();
    successor.promote(timeline);
    successor.awaitBackground(
        "each timeline has a history file",
        () -> successor.poll().notes().archived().timeline() == timeline);
    repository = new TestRepository(repository.policy(), successor);
    readPolicy(successor);
    contents = new TreeSet<>(shared.contents());
    enter(diverging ? "failover that loses a commit" : "failover", shared, null);
  }

  /** Installs the restore that the primary has prepared. */
  void cutOver(Moment target) throws Exception {
    timeline = nextTimeline();
    primary().cutOver();
    contents = new TreeSet<>(target.contents());
    Set<Path> replayed = ledger.walAfter(target);
    enter("restore to " + target.number(), target, null);
    ledger.last().wal().addAll(replayed);
  }

  /** Someone restores a copy by hand and writes to it, and it archives, as under release 0.5. */
  void openStrayCopy(Moment target) throws Exception {
    Optional<String> label = ledger.backupFor(target);
    if (label.isEmpty()) {
      return;
    }
    Tools tools = new Tools(primary().host(), new Runner(primary().host()));
    Path copy = cluster.shared("stray").resolve("data");
    Repository.of(tools, repository.policy())
        .restore(backup(label.get()), copy, Map.of(), /* delta= */ false, percent -> {});
    Disk.replace(copy.resolve("postgresql.auto.conf"), "");
    String pgbackrest =
        "pgbackrest " + String.join(" ", repository.policy().options()) + " --pg1-path=" + copy;
    // The ledger's next commit may be on a later timeline.
    Moment next = ledger.moments.get(Math.min(target.number() + 1, ledger.last().number()));
    List<String> settings =
        List.of(
            "hot_standby=off",
            "recovery_target_action=promote",
            "recovery_target_timeline=" + (target.timeline() == 1 ? "current" : target.timeline()),
            "recovery_target_time="
                + (next.number() > target.number() && next.timeline() == target.timeline()
                    ? target.time().toString().replace('T', ' ').replace("Z", "+00")
                    : ""),
            "restore_command=" + pgbackrest + " archive-get %f %p",
            "archive_command=" + pgbackrest + " archive-push %p");
    List<Path> before = segments();
    try (PrivateServer server = PrivateServer.start(tools, copy, copy, settings)) {
      server.awaitReady(segment -> {});
      server.query("insert into public.ledger (word) values ('stray')");
      server.stop();
    }
    Disk.delete(copy);
    segments().stream().filter(file -> !before.contains(file)).forEach(seen::add);
    ledger.disputedFrom = Math.min(ledger.disputedFrom, target.number());
    story.add("stray copy of " + target.number());
  }

  /** A commit follows, because nothing can show the loss of the archive's last segment. */
  void harmSegment(boolean lose) throws Exception {
    Path file = any(List.copyOf(any(ledger.moments).wal()));
    if (lose) {
      Files.deleteIfExists(file);
    } else if (Files.exists(file)) {
      Files.writeString(file, "damaged");
      ledger.damaged.add(file);
    }
    story.add((lose ? "lost " : "damaged ") + Disk.name(file).substring(0, 24));
    insert();
  }

  void damageLastBackup() throws Exception {
    List<Catalog.Backup> backups = repository.backups();
    Path backup = directory(backups.get(backups.size() - 1));
    for (Path file : Disk.list(backup.resolve("pg_data/global"))) {
      Files.writeString(file, "damaged");
    }
    ledger.damaged.add(backup);
    if (Disk.name(backup).endsWith("F")) {
      harmed.add(Disk.name(backup));
    }
    story.add("damaged " + Disk.name(backup));
  }

  long nextTimeline() throws IOException {
    return 1
        + segments().stream()
            .mapToLong(file -> WalDirectory.timelineOf(Disk.name(file)))
            .max()
            .orElseThrow();
  }

  Catalog.Backup backup(String label) throws Exception {
    return repository.backups().stream()
        .filter(each -> each.label().equals(label))
        .findFirst()
        .orElseThrow();
  }

  private List<Path> segments() throws IOException {
    Until.holds(
        "the archiver is idle",
        () -> new WalDirectory(primary().data().file("pg_wal")).ready().isEmpty());
    return repository.archived("0").stream()
        .filter(file -> Disk.name(file).indexOf('-') == 24)
        .toList();
  }

  private void enter(String event, Path backup) throws Exception {
    enter(event, ledger.moments.isEmpty() ? null : ledger.last(), backup);
  }

  private void enter(String event, Moment parent, Path backup) throws Exception {
    repository.archiveWal();
    enter(event, parent, backup, Instant.now().truncatedTo(ChronoUnit.MICROS));
  }

  private void enter(String event, Moment parent, Path backup, Instant now) throws Exception {
    Set<Path> wal = new TreeSet<>(segments());
    wal.removeIf(file -> !seen.add(file));

    story.add("%d: %s, timeline %d, %s".formatted(ledger.moments.size(), event, timeline, now));
    ledger.moments.add(
        new Moment(
            ledger.moments.size(), parent, now, timeline, Set.copyOf(contents), wal, backup));
  }
}
