package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.BackupHold;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.States;
import org.rale.agentkeys.TypedOrder.PlanExpiry.After;
import org.rale.pg.admin.SiteStates;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;

/**
 * What pgBackRest is told to delete, with --keep 1. See {@link ScriptedRepository} for the words.
 * The cluster is on timeline 3, and the other site, if there is one, has written timeline 2.
 */
final class BackupRunTest {
  private static final String SITE =
      "site=version=1 role=writing number=3 pairing=p side=first paired-on=1";

  private final List<String> warnings = new ArrayList<>();
  private BackupPolicy policy = policy("keep=1 read=no");
  private Host host;
  private ScriptedRepository pgbackrest;

  @BeforeEach
  void install(@TempDir Path home) throws Exception {
    host = PlainFiles.host(home);
    pgbackrest = new ScriptedRepository(host, home.resolve("pgbackrest"));
    PlainFiles.write(host.data().file("pg_wal/00000003.history"), "1\t0/2000000\n2\t0/3000000\n");
  }

  @AfterEach
  void otherThreadsMayChangeTheBackups() throws Exception {
    FutureTask<Boolean> attempt = new FutureTask<>(host.backupLock()::tryLock);
    Thread.ofPlatform().start(attempt);
    assertThat(attempt.get()).as("the lock is free").isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # name,                         backups, occasion,    cluster,   expired
          the schedule,                   F F,     SCHEDULE,    plain,     full=1
          a gap in the archive,           F F Fg,  ARCHIVE_GAP, plain,     ''
          a leap of the dates,            F - F,   SCHEDULE,    plain,     ''
          a request after a leap,         F - F,   REQUEST,     plain,     full=1
          a restored store,               F F,     REQUEST,     held,      ''
          a promotion on probation,       F Fp,    REQUEST,     contested, ''
          the last without corrupt pages, F F Fc,  SCHEDULE,    plain,     1F full=all
          """)
  void b03BackupIsFollowedByAnExpiryOnlyIfNothingSpeaksAgainstIt(
      String name, String backups, BackupRun.Occasion occasion, String cluster, String expired)
      throws Exception {
    take(backups, occasion, cluster);

    assertThat(pgbackrest.expired()).as(name).isEqualTo(expired);
    assertThat(pgbackrest.taken()).as("the backup itself").contains("--no-expire-auto");
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # name,                      backups,    cluster,   expired,  warning
          the backup was read,         Fr Fr,      plain,     full=1,
          it has yet to be,            Fr F,       plain,     full=2,
          a way back,                  Fr Frw Fr,  plain,     full=2,
          one outside the history,     Fr Frx,     plain,     full=2,
          a restore has found damage,  Fr Fr,      failed,    full=2,   is damaged
          a restored store,            Fr Fr,      held,      '',       the store was restored
          a confirmed policy,          Fr Fr,      confirmed, full=1,
          a promotion on probation,    Fr Frp,     contested, '',       has not been demoted
          the other site follows,      Fr Frp,     switched,  full=1,
          a leap of the dates,         Fr - Fr,    plain,     '',       the clock has jumped
          corrupt pages,               Fr Frc,     plain,     full=all, has corrupt pages
          """)
  void b03ReadingCompletesTheExpiry(
      String name, String backups, String cluster, String expired, @Nullable String warning)
      throws Exception {
    policy = policy("keep=1");
    pgbackrest.list(backups, /* pending= */ false);
    run(cluster).expireAfterReading();

    assertThat(pgbackrest.expired()).as(name).isEqualTo(expired);
    assertThat(warnings)
        .as(name)
        .hasSize(warning == null ? 0 : 1)
        .allMatch(each -> each.contains(warning));
  }

  @Test
  void b03NewBackupWhoseFilesAreMissingDisplacesNoOther() throws Exception {
    pgbackrest.loseFiles(2);
    take("F F", BackupRun.Occasion.REQUEST_FOR_FULL, "plain");

    assertThat(pgbackrest.expired()).isEqualTo("full=2");
  }

  @Test
  void b03NothingIsBuiltOnABackupWhoseFilesAreMissing() throws Exception {
    pgbackrest.loseFiles(1);
    take("F F", BackupRun.Occasion.REQUEST, "plain");

    assertThat(pgbackrest.taken()).contains("--type=full", "replaces=damaged");
  }

  @ParameterizedTest
  @CsvSource({
    "auto, Fr Fso, true, full=2",
    "auto, Fr F, false, full=2",
    "auto, Fr Ds, false, full=1",
    "no, Fr Fs, false, full=1"
  })
  void b03SmallFullBackupIsReadAtOnceAndCountsOnlyIfThatSucceeds(
      String reading, String backups, boolean read, String expired) throws Exception {
    policy = policy("keep=1 read=" + reading);
    take(backups, BackupRun.Occasion.REQUEST, "plain");

    assertThat(!pgbackrest.verified().isEmpty()).isEqualTo(read);
    assertThat(pgbackrest.expired()).isEqualTo(expired);
  }

  @Test
  void b03NumberThatWasChosenAfterTheLastBackupWaitsForTheNext() throws Exception {
    policy = policy("keep=2");
    pgbackrest.list("Fr Fr Fr", /* pending= */ false);
    run("plain").expireAfterReading();

    assertThat(pgbackrest.expired()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"5, SCHEDULE, ''", "5, REQUEST, full=1", "1, SCHEDULE, full=1"})
  void b03NumberThatHasChangedDuringAScheduledBackupDeletesNothing(
      int keep, BackupRun.Occasion occasion, String expired) throws Exception {
    PlainFiles.write(
        host.data().file("postgresql.conf"),
        "archive_mode = on\narchive_command = '%s'\n".formatted(policy.archiveCommand()));
    new KnownSchedule(host).update(policy.withKeep(keep), ClusterState.EMPTY);
    take("F F", occasion, "plain");

    assertThat(pgbackrest.expired()).isEqualTo(expired);
  }

  @Test
  void b03NothingExpiresByItselfIfPgBackRestIsConfiguredSo() throws Exception {
    pgbackrest.configure("--no-expire-auto");
    pgbackrest.list("F F", /* pending= */ false);
    run("plain").expireAfterReading();
    assertThat(pgbackrest.expired()).isEmpty();
    assertThat(run("plain").plan(After.NEXT_BACKUP)).singleElement().asString().contains("is off");

    run("plain").expire();
    assertThat(pgbackrest.expired()).isEqualTo("full=1");
  }

  @Test
  void b03RetentionThatIsNotUnderstoodFailsBeforeTheBackup() throws Exception {
    pgbackrest.configure("--repo1-retention-diff=few");

    assertThatThrownBy(() -> take("F F", BackupRun.Occasion.SCHEDULE, "plain"))
        .hasMessageContaining("repo1-retention-diff");
    assertThat(pgbackrest.taken()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # name,                      backups,   cluster,    expired
          a way back is not spared,    F Fw F,    plain,      full=1
          dependents go first,         F Fb D Fb, plain,      2F_3D 2F full=2
          damage that a restore found, F F,       failed,     full=2
          room after a disaster,       F Fp Fp,   contested,  full=1
          production may be elsewhere, F Fp Fp,   both write, full=3
          """)
  void b03RequestedExpiryMakesRoomButKeepsWhatCounts(
      String name, String backups, String cluster, String expired) throws Exception {
    pgbackrest.list(backups, /* pending= */ false);
    run(cluster).expire();

    assertThat(pgbackrest.expired()).as(name).isEqualTo(expired);
  }

  @Test
  void b03RestoredStoreRefusesARequestedExpiry() throws Exception {
    pgbackrest.list("F F", /* pending= */ false);

    assertThatThrownBy(run("held")::expire).hasMessageContaining("the store was restored");
    assertThat(pgbackrest.expired()).isEmpty();
  }

  @Test
  void b03RefusalOfPgBackRestIsOverriddenOnlyOnRequest() throws Exception {
    pgbackrest.list("F F", /* pending= */ false);
    pgbackrest.refuseExpiry();
    run("plain").expire();
    assertThat(warnings).isEmpty();

    run("plain").expireAfterReading();
    assertThat(warnings).singleElement().asString().contains("lets nothing expire");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          F       | NEXT_BACKUP | plain     | older. No backup will expire after the next one.
          F D     | FULL_BACKUP | plain     | older. After the next backup, delete the backups 1F, 1F_2D.
          F Fw    | FULL_BACKUP | plain     | follow it. After the next backup, delete the backup 1F.
          F Fb Fb | NO_BACKUP   | plain     | older. Delete the backup 2F.
          F       | NO_BACKUP   | plain     | older. Delete no backup.
          F Fp    | FULL_BACKUP | contested | may yet be given up.
          """)
  void b03PlanNamesWhatWillExpire(String backups, After after, String cluster, String ending)
      throws Exception {
    pgbackrest.list(backups, /* pending= */ false);

    assertThat(ScriptedRepository.brief(String.join(" ", run(cluster).plan(after))))
        .endsWith(ending);
    assertThat(pgbackrest.expired()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # backups, occasion,         cluster,    type, annotations
          F D,       SCHEDULE,         contested,  diff, keep=1
          F D,       ARCHIVE_GAP,      plain,      diff, keep=none purpose=archive-gap
          F F,       REQUEST_FOR_FULL, both write, full, history=both-write keep=1
          F F,       REQUEST_FOR_FULL, answering,  full, history=both-write keep=1
          F F,       SITE_PROMOTED,    switched,   full, keep=1
          Fb F,      ARCHIVE_GAP,      plain,      full, keep=none purpose=archive-gap replaces=damaged
          Fb F,      REQUEST,          plain,      full, keep=1
          """)
  void b03BackupRecordsWhatLaterExpiriesMustKnow(
      String backups, BackupRun.Occasion occasion, String cluster, String type, String annotations)
      throws Exception {
    take(backups, occasion, cluster);

    assertThat(pgbackrest.taken().split(" "))
        .contains("--type=" + type)
        .filteredOn(word -> word.startsWith("--annotation="))
        .extracting(word -> word.replace("--annotation=rale-pg-", ""))
        .containsExactly(annotations.split(" "));
  }

  @Test
  void b03PlanAfterAnInterruptedUpgradeForeseesTheFullBackup() throws Exception {
    Path postgres = Path.of(host.program("postgres"));
    PlainFiles.write(postgres, "#!/bin/sh\necho '(PostgreSQL) 16.1'\n");
    host.usePrograms(postgres.getParent());
    pgbackrest.list("F F", /* pending= */ false);

    assertThat(ScriptedRepository.brief(String.join(" ", run("plain").plan(After.NEXT_BACKUP))))
        .contains("Also keep the way back")
        .endsWith("delete the backup 1F.");
  }

  @Test
  void b03RepositoryThatDamagesEachReplacementIsFilledOnlyOnRequest() throws Exception {
    assertThatThrownBy(() -> take("Fb Fab Fab F", BackupRun.Occasion.SCHEDULE, "plain"))
        .hasMessageContaining("each new full backup is damaged");
    assertThat(pgbackrest.taken()).isEmpty();

    take("Fb Fab Fab F", BackupRun.Occasion.REQUEST, "plain");
    assertThat(pgbackrest.taken()).contains("--type=full");
  }

  private void take(String backups, BackupRun.Occasion occasion, String cluster) throws Exception {
    pgbackrest.list(backups, /* pending= */ true);
    run(cluster).take(occasion, Optional.empty(), _ -> {});
  }

  private BackupRun run(String cluster) {
    String contested = SITE + ";other-site=version=1 role=writing number=2";
    String split = ";site-split=version=1 number=3 both-write=1";
    String keys =
        switch (cluster) {
          case "plain" -> "site";
          case "held" -> "backup-hold=" + BackupHold.UNCONFIRMED.encode();
          case "confirmed" -> "backup-hold=" + BackupHold.CONFIRMED.encode();
          case "failed" ->
              "unrestorable-backups=version=1 %s=1".formatted(ScriptedRepository.label(2, "F"));
          case "switched" -> SITE + ";other-site=version=1 role=following number=2" + split;
          case "contested" -> contested;
          case "both write" -> contested + split;
          case "answering" ->
              String.join(
                  ";",
                  SITE,
                  SiteStates.other("writing", 2),
                  States.STANDBY,
                  SiteStates.agent("pg2", 3, "primary"));
          default -> throw new IllegalArgumentException(cluster);
        };
    ClusterState state =
        States.of("system=%s;position=3 900;%s".formatted(PlainFiles.SYSTEM, keys).split(";"));
    return new BackupRun(host, pgbackrest.repository(), policy, state, warnings::add);
  }

  private static BackupPolicy policy(String fields) {
    return Objects.requireNonNull(
        BackupPolicy.parse("version=1 path=/backups stanza=main at=02:00 " + fields));
  }
}
