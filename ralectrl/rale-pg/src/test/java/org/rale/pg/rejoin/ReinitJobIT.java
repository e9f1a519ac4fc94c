package org.rale.pg.rejoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.PATH;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.Position;
import org.rale.client.output.Failure;
import org.rale.pg.admin.Reinit;
import org.rale.pg.backup.Repository;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.host.Runner;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Wal;
import org.rale.pg.server.data.Replacement;
import org.rale.pg.server.session.Source;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;
import org.rale.process.Until;

/** The source of a requested clone, and what keeps it from replacing sound data. */
@JobTests
final class ReinitJobIT {
  private final List<String> warnings = new ArrayList<>();
  private TestCluster cluster;

  @BeforeEach
  void remember(TestCluster given) {
    cluster = given;
  }

  @Test
  void p15DamagedServerIsNotRebuiltFromItsOwnBackup() throws Exception {
    TestRepository repository = TestRepository.create(cluster, Layout.PLAIN);
    TestServer damaged = repository.primary();
    repository.introduceTo(damaged);
    damaged.insert("one");
    TestServer sound = cluster.standbyOf(damaged);
    // A page of zeros counts as new, and has no checksum.
    Files.write(table(damaged), new byte[8192]);
    repository.backUp();
    damaged.stop();
    sound.promote(2);
    TestRepository moved = new TestRepository(repository.policy(), sound);
    moved.archiveWal();

    assertThat(plan(damaged).terms().source()).isEqualTo(ReinitRequest.Terms.PRIMARY);
    assertThat(cloneInPlace(damaged, sound)).doesNotContain("pgBackRest");

    Path settings = damaged.host().settings().file();
    String plain = Files.readString(settings);
    damaged.stop();
    Files.writeString(
        settings,
        plain
            + "clone_command = pgbackrest $RALE_PG_BACKUP_OPTIONS --log-level-file=off --lock-path=%1$s --spool-path=%1$s --pg1-path=$RALE_PG_TARGET restore\n"
                .formatted(cluster.shared("locks")));
    damaged.restartAgent();
    assertThat(cloneInPlace(damaged, sound)).doesNotContain("pgBackRest");
    damaged.stop();
    Files.writeString(settings, plain);
    damaged.restartAgent();

    // This one takes files from the damaged backup, but only those that are the same.
    Reinit.Plan earlier = plan(damaged);
    String differential = moved.backUp();
    assertThat(differential).endsWith("D");
    reinit(damaged).request(earlier, cluster.state());
    assertThat(cloneInPlace(damaged, sound))
        .as("the source of the plan")
        .doesNotContain("pgBackRest");

    Reinit.Plan later = plan(damaged);
    assertThat(later.terms().source()).isEqualTo(differential);
    reinit(damaged).request(later, cluster.state());
    assertThat(cloneInPlace(damaged, sound)).contains("pgBackRest");
  }

  @Test
  void p15CloneCommandDoesNotBringBadPagesBackOnRequest() throws Exception {
    TestRepository repository = TestRepository.create(cluster, Layout.LINKED);
    TestServer damaged = repository.primary();
    repository.introduceTo(damaged);
    damaged.insert("one");
    TestServer sound = cluster.standbyOf(damaged);
    Files.write(table(damaged), new byte[8192]);
    repository.backUp();
    damaged.stop();
    sound.promote(2);
    TestRepository moved = new TestRepository(repository.policy(), sound);
    moved.archiveWal();
    Path mapped = cluster.shared("mapped");
    String restore =
        "pgbackrest $RALE_PG_BACKUP_OPTIONS --log-level-file=off --spool-path=%s --tablespace-map-all=$(mktemp -d -p %s) --pg1-path=$RALE_PG_TARGET restore"
            .formatted(cluster.shared("spool"), mapped);
    Path script = Files.writeString(cluster.shared("scripts").resolve("clone"), restore);
    Files.writeString(
        damaged.host().settings().file(),
        "clone_command = sh " + script + "\n",
        StandardOpenOption.APPEND);
    damaged.restartAgent();
    Path formerTablespace = damaged.data().layout().links().get(0).target();

    assertThat(cloneBeside(damaged, sound)).as("a former primary's").doesNotContain("pgBackRest");
    assertThat(formerTablespace).as("the replaced data").isNotEmptyDirectory();
    assertThat(Disk.list(mapped)).singleElement(PATH).as("the discarded copy").isEmptyDirectory();
    requireSound(damaged, sound);

    moved.backUp();
    assertThat(cloneBeside(damaged, sound)).as("the primary's").contains("pgBackRest");
    requireSound(damaged, sound);

    Files.writeString(script, restore + " && truncate -s 0 $RALE_PG_TARGET/postgres*.conf");
    assertThat(cloneBeside(damaged, sound)).as("an unknown one").doesNotContain("pgBackRest");
    requireSound(damaged, sound);

    Files.writeString(script, restore);
    Path table = table(sound);
    byte[] page = Files.readAllBytes(table);
    byte[] bad = page.clone();
    bad[4000]++;
    Files.write(table, bad);
    moved.backUp();
    Files.write(table, page);
    assertThat(cloneBeside(damaged, sound)).as("a damaged one").doesNotContain("pgBackRest");
    requireSound(damaged, sound);

    // As pgBackRest 2.60 does, the command fails on bad pages unless the agent asks it not to.
    Files.writeString(
        script, "test \"$%s\" = n && %s".formatted(Repository.FAILS_ON_BAD_PAGES, restore));
    assertThat(cloneUnasked(damaged, sound)).as("without a request").doesNotContain("pgBackRest");
    requireSound(damaged, sound);
  }

  @Test
  void p15AnotherServersSoundBackupIsUsedUnlessARepairWasRequested() throws Exception {
    TestRepository repository = TestRepository.create(cluster, Layout.PLAIN);
    TestServer former = repository.primary();
    repository.introduceTo(former);
    former.insert("one");
    TestServer primary = cluster.standbyOf(former);
    repository.backUp();
    former.stop();
    primary.promote(2);
    new TestRepository(repository.policy(), primary).archiveWal();
    // The command withdraws any request.
    Files.writeString(
        former.host().settings().file(),
        "clone_command = rm -f %s; pgbackrest $RALE_PG_BACKUP_OPTIONS --log-level-file=off --spool-path=%s --pg1-path=$RALE_PG_TARGET restore\n"
            .formatted(former.data().beside(Sibling.REINIT), cluster.shared("spool")),
        StandardOpenOption.APPEND);
    former.restartAgent();

    assertThat(cloneUnasked(former, primary)).contains("pgBackRest");
    requireSound(former, primary);

    former.data().markIncomplete();
    assertThat(cloneBeside(former, primary)).as("withdrawn").doesNotContain("pgBackRest");
    requireSound(former, primary);
  }

  @Test
  void afterARestoreOnlyTheBackupThatWasRestoredIsUsed() throws Exception {
    TestRepository repository = TestRepository.create(cluster, Layout.PLAIN);
    TestServer primary = repository.primary();
    primary.insert("one");
    TestServer standby = cluster.standbyOf(primary);
    standby.stop();
    repository.introduceTo(standby);
    String origin = repository.backUp();
    Files.write(table(primary), new byte[8192]);
    repository.backUp();
    primary.sql("create table later ()");
    primary.complete(
        Order.Task.PREPARE_RESTORE, repository.argument(), "backup=" + origin, "reserved=2");
    primary.cutOver();
    repository.archiveWal();

    assertThat(plan(standby).terms().source()).isEqualTo(origin);
    assertThat(cloneInPlace(standby, primary)).contains("pgBackRest");

    // PostgreSQL does not count a bad page that only a backup has met.
    Path table = table(primary);
    byte[] page = Files.readAllBytes(table);
    page[4000]++;
    Files.write(table, page);
    String damaged = repository.backUp();
    assertThatThrownBy(() -> plan(standby)).hasMessageContainingAll(damaged, "only sound copy");
  }

  @Test
  void p15CountedBadPagesOfThePrimaryProtectTheStandby() throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    primary.insert("one");
    TestServer standby = cluster.standbyOf(primary);
    ReinitRequest request = new ReinitRequest(standby.host().settings());
    Job.Clone inPlace = standby.cloneOf(primary, Job.Clone.Method.IN_PLACE);
    Reinit.Plan early = plan(standby);
    assertThat(warnings).isEmpty();
    Path table = table(primary);
    byte[] sound = spoil(primary, table);

    assertThatThrownBy(() -> plan(standby))
        .hasMessageMatching("pg1 .*checksum_failures.* at 2.* UTC.*")
        .isInstanceOfSatisfying(Failure.class, e -> assertThat(e.hint()).contains("--force"));
    assertThatThrownBy(() -> reinit(standby).request(/* force= */ false))
        .hasMessageContaining("a clone can't succeed");
    assertThat(request.isPending()).isFalse();
    assertThat(primary.run(Order.Task.CHECK_UPGRADE, "to=" + primary.host().programs()).warnings())
        .singleElement()
        .asString()
        .contains("checksum_failures");
    var policy =
        new BackupPolicy(
            BackupPolicy.Location.DIRECTORY,
            cluster.shared("repository").toString(),
            "main",
            null,
            2);
    assertThat(primary.run(Order.Task.CHECK_RESTORE, "policy=" + policy.encode()).warnings())
        .anyMatch(warning -> warning.contains("checksum_failures"));
    // The clones of the agent and of a cutover are not refused.
    for (Job.Clone.Method method : Job.Clone.Method.values()) {
      standby.complete(new Job.CheckClone(standby.cloneOf(primary, method)));
    }

    reinit(standby).request(early, cluster.state());
    assertThat(standby.run(new Job.CheckClone(inPlace)).problem()).contains("only sound copy");
    standby.stop();
    assertThat(standby.run(standby.cloneOf(primary, Job.Clone.Method.DISCARDING)).problem())
        .contains("only sound copy");

    reinit(standby).request(/* force= */ true);
    var failed = (Job.Result.Failed) standby.run(standby.cloneOf(primary, Job.Clone.Method.BESIDE));
    assertThat(failed.hint()).contains("repair the bad pages on pg1", "data.reinit on pg2");
    assertThat(standby.data().beside(Sibling.NEW)).doesNotExist();
    Files.delete(standby.data().beside(Sibling.REINIT));
    assertThat(standby.poll().reinit()).isFalse();
    assertThat(standby.rowsIn(standby.data().path())).containsExactly("one");

    reinit(standby).request(reinit(standby).planInPlace(/* force= */ true), cluster.state());
    assertThat(((Job.Result.Failed) standby.run(inPlace)).hint()).doesNotContain("withdraw");

    // The count outlasts the repair, but overwritten data need no protection.
    Files.write(table, sound);
    reinit(standby).request(plan(standby), cluster.state());
    cloneInPlace(standby, primary);
    warnings.clear();
    reinit(standby).request(/* force= */ false);
    assertThat(String.join("\n", warnings)).contains("checksum_failures", "data.reinit on pg2");
    assertThat(request.isPending()).isTrue();
  }

  @Test
  void p15CommandRecordsNoRequestThatTheClusterRulesOut() throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    TestServer standby = cluster.standbyOf(primary);
    Reinit reinit = reinit(standby);
    Reinit.Plan plan = plan(standby);
    assertThat(plan.consent().discards()).isFalse();
    cluster.put(Key.ABANDONED.path(), "1");
    assertThat(plan(standby).consent().discards()).as("after a forced failover").isTrue();

    assertThatThrownBy(() -> reinit(primary)).hasMessageContaining("is the primary");
    var outdated = new Reinit.Plan(new Consent.ToReinit(0, false), plan.terms());
    assertThatThrownBy(() -> reinit.request(outdated, cluster.state()))
        .hasMessageContaining("the primary has changed");
    cluster.forget(standby);
    assertThatThrownBy(() -> plan(standby)).hasMessageContaining("is not running");

    standby.stop();
    // A sparse file makes the database larger than any disk.
    new Runner(primary.host()).run(30, "truncate", "--size=15T", table(primary) + ".9");
    assertThatThrownBy(() -> plan(standby)).hasMessageContaining("for a clone");
    assertThatThrownBy(() -> reinit.request(/* force= */ true)).hasMessageContaining("for a clone");
    assertThat(standby.poll().reinit()).isFalse();
    // Should the job go on, it must not copy that file.
    Files.setPosixFilePermissions(Path.of(table(primary) + ".9"), Set.of());
    for (Job.Clone.Method method : Job.Clone.Method.values()) {
      assertThat(standby.run(standby.cloneOf(primary, method)))
          .isInstanceOf(Job.Result.NoRoom.class);
    }
  }

  @Test
  void p15EverythingIsCheckedAgainJustBeforeTheOverwriting() throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    TestServer standby = cluster.standbyOf(primary);
    standby.stop();
    Runner runner = new Runner(standby.host());
    Job.Clone job = standby.cloneOf(primary, Job.Clone.Method.IN_PLACE);
    reinit(standby).request(plan(standby), cluster.state());
    CloneCheck check = new CloneCheck(standby.host(), runner, job, cluster.state());
    Divergence divergence = new Divergence(standby.host(), runner, standby.poll().data());
    Source.Facts facts = new Source(standby.host(), runner, primary.address()).inspect();
    check.confirm(divergence, facts);

    Wal forked = new Wal(new Position(2, 2), List.of(new Position(1, 1)));
    for (Source.Facts planned :
        List.of(
            new Source.Facts("7", 0, facts.wal(), 0, 0),
            new Source.Facts(facts.system(), 0, forked, 0, 0))) {
      assertThatThrownBy(() -> check.confirm(divergence, planned))
          .hasMessageContaining("the primary has changed");
    }
    Data ahead =
        new Data(
            facts.system(), new Wal(new Position(1, 1L << 40), List.of()), 1, Data.Role.STANDBY);
    assertThatThrownBy(() -> check.confirm(new Divergence(standby.host(), runner, ahead), facts))
        .hasMessageContaining("commits that the primary lacks");
    assertThat(
            standby
                .run(new Job.Clone(job.source(), null, /* keep= */ true, job.method()))
                .problem())
        .contains("commits that the primary lacks");

    // The request is withdrawn while the job waits for the primary to release the standby.
    primary.configure("log_statement = all");
    setSynchronous(primary, standby.name());
    var result = CompletableFuture.supplyAsync(() -> standby.run(job));
    Until.holds(
        "the job has asked twice",
        () ->
            result.isDone()
                || Disk.read(primary.host().state("postgresql.log"))
                        .lines()
                        .filter(line ->
                            line.contains("lower(current_setting('synchronous_standby_names'))"))
                        .count()
                    > 1);
    new ReinitRequest(standby.host().settings()).complete();
    setSynchronous(primary, "");
    assertThat(result.get().problem()).contains("withdrawn");
    assertThat(standby.data().isOverwritten()).isFalse();
    CloneCheck unasked = new CloneCheck(standby.host(), runner, job, cluster.state());
    assertThatThrownBy(() -> unasked.confirm(divergence, facts)).hasMessageContaining("withdrawn");

    new ReinitRequest(standby.host().settings())
        .submit(new Consent.ToReinit(0, false), new ReinitRequest.Terms("", false));
    standby.await("the consent has lapsed", () -> standby.poll().consent().equals(Consent.NONE));
    assertThat(standby.poll().reinit()).as("the stopped server stays condemned").isTrue();
  }

  @Test
  void p15NothingIsOverwrittenForACopyThatCouldNotBeInstalled() throws Exception {
    TestServer primary = cluster.primary(Layout.LINKED);
    TestServer standby = cluster.standbyOf(primary);
    standby.stop();
    Job.Clone clone = standby.cloneOf(primary, Job.Clone.Method.IN_PLACE);

    Path locked = Files.createDirectory(standby.data().file("dumps"));
    assertThat(locked.toFile().setWritable(false)).isTrue();
    assertThat(standby.run(clone).problem()).contains("could not preserve");
    Files.delete(locked);

    assertThat(standby.disk().toFile().setWritable(false)).isTrue();
    String unwritable = standby.run(new Job.CheckClone(clone)).problem();
    assertThat(standby.disk().toFile().setWritable(true)).isTrue();
    assertThat(unwritable).contains("could not rename files");

    Path location = standby.data().layout().links().get(0).target();
    PlainFiles.write(location.resolve("notes"), "mine");
    PlainFiles.write(Path.of(location.toString().replace(".clone", ""), "notes"), "mine");
    assertThat(standby.run(clone).problem()).contains("one of these directories empty");
    assertThat(standby.data().isOverwritten()).isFalse();
  }

  private static void setSynchronous(TestServer primary, String name) {
    primary.poll(new Command.SetSyncNames(name));
    primary.await(
        "it has reloaded",
        () -> primary.value("show synchronous_standby_names").isEmpty() == name.isEmpty());
  }

  private Reinit reinit(TestServer server) throws Failure {
    return new Reinit(server.host().settings(), cluster.state(), warnings::add);
  }

  private Reinit.Plan plan(TestServer server) throws Failure {
    return reinit(server).planInPlace(/* force= */ false);
  }

  /** Requires a sound standby afterwards, and returns its backup_label. */
  private static String cloneInPlace(TestServer server, TestServer primary) throws Exception {
    server.stop();
    server.complete(server.cloneOf(primary, Job.Clone.Method.DISCARDING));
    String label = Disk.read(server.data().file("backup_label"));
    server.follow(primary);
    assertThat(server.rows()).containsExactly("one");
    return label;
  }

  /** Carries out a plain reinit, and returns the new backup_label. */
  private static String cloneBeside(TestServer server, TestServer primary) throws Exception {
    new ReinitRequest(server.host().settings()).submit();
    return cloneUnasked(server, primary);
  }

  private static String cloneUnasked(TestServer server, TestServer primary) throws Exception {
    server.complete(server.cloneOf(primary, /* keep= */ false));
    // pgBackRest refuses a link to a link.
    server.removeAliases(primary);
    return Disk.read(server.data().file("backup_label"));
  }

  /** Leaves the standby stopped, and without its replaced data. */
  private static void requireSound(TestServer server, TestServer primary) throws Exception {
    server.follow(primary);
    assertThat(server.rows()).containsExactly("one");
    server.stop();
    new Replacement(server.host()).removeReplaced();
  }

  /** Returns the file of a table, whose pages PostgreSQL has written. */
  private static Path table(TestServer server) throws SQLException {
    server.sql("checkpoint");
    return server.data().file(server.value("select pg_relation_filepath('ledger')"));
  }

  /** Has PostgreSQL count a bad page in this file, and returns its former content. */
  private static byte[] spoil(TestServer primary, Path table) throws Exception {
    primary.stop();
    byte[] sound = Files.readAllBytes(table);
    byte[] bad = sound.clone();
    bad[4000]++;
    Files.write(table, bad);
    primary.resume();
    assertThatThrownBy(primary::rows).hasMessageContaining("invalid page");
    primary.await(
        "it has counted the page",
        () -> primary.value("select sum(checksum_failures) > 0 from pg_stat_database").equals("t"));
    return sound;
  }
}
