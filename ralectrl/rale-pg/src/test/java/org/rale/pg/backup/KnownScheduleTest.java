package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.BackupHold;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.StoredValue;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;

/** The server archives by the latest policy, and has recorded it. Then the store is restored. */
final class KnownScheduleTest {
  private static final BackupPolicy LATEST = policy("stanza=main at=02:00 keep=10");
  private static final BackupPolicy OLDER = LATEST.withKeep(2);

  private final Map<String, StoredValue> keys = new HashMap<>();
  private Host host;
  private KnownSchedule schedule;

  @BeforeEach
  void enable(@TempDir Path home) throws Exception {
    host = PlainFiles.host(home.toRealPath());
    Disk.replace(
        host.data().file("postgresql.conf"),
        "archive_mode = on\narchive_command = '%s'\n".formatted(LATEST.archiveCommand()));
    schedule = new KnownSchedule(host);
    schedule.update(LATEST, ClusterState.EMPTY);
  }

  @ParameterizedTest
  @CsvSource({
    "NONE, stanza=main at=02:00 keep=2, NONE",
    "UNCONFIRMED, stanza=main at=02:00 keep=10, CONFIRMED",
    "UNCONFIRMED, stanza=main at=02:00 keep=2, DIFFERS",
    "UNCONFIRMED, stanza=main at=never keep=10, DIFFERS",
    "UNCONFIRMED, stanza=former at=02:00 keep=10, MOVED",
    "CONFIRMED, stanza=main at=02:00 keep=2, DIFFERS",
    "CONFIRMED, no policy, DIFFERS",
    "DIFFERS, stanza=main at=02:00 keep=10, DIFFERS",
    "MOVED, stanza=main at=02:00 keep=2, MOVED",
    "UNCHOSEN, stanza=next at=02:00 keep=2, UNCHOSEN"
  })
  void b03ObjectionOutweighsConfirmation(BackupHold before, String stored, BackupHold after) {
    assertThat(schedule.review(policy(stored), with(before))).isEqualTo(after);
  }

  @ParameterizedTest
  @ValueSource(strings = {"stanza=main at=never keep=2", "stanza=former keep=2", "no policy"})
  void b03BackupsGoOnByTheRecordWhichStays(String stored) throws Exception {
    ClusterState cluster = with(BackupHold.UNCONFIRMED);

    schedule.update(policy(stored), cluster);

    assertThat(schedule.inForce(policy(stored), cluster)).isEqualTo(LATEST);
    assertThat(schedule.whenHeld(policy(stored), cluster).getFirst().hint())
        .endsWith("--repository /backups --stanza main --at 02:00 --keep 10");
  }

  @Test
  void hintUndoesADifferenceInTheReading() throws Exception {
    BackupPolicy unread = policy("stanza=main at=02:00 keep=10 read=no");
    ClusterState cluster = with(BackupHold.UNCONFIRMED);
    assertThat(schedule.whenHeld(unread, cluster).getFirst().hint()).contains(" --read auto");

    schedule.update(unread, ClusterState.EMPTY);
    assertThat(schedule.whenHeld(LATEST, cluster).getFirst().hint()).contains(" --read no ");
  }

  @Test
  void recordOutlastsAnEmptiedStoreButNotTheArchiving() throws Exception {
    schedule.update(null, ClusterState.EMPTY);
    assertThat(schedule.whenLost().getFirst().hint())
        .endsWith("--keep 10, or rale-pg backup disable");

    Disk.replace(host.data().file("postgresql.conf"), "");
    schedule.update(LATEST, ClusterState.EMPTY);
    assertThat(schedule.recorded()).isNull();
  }

  @Test
  void recordIsNotFollowedToAStanzaThatGetsNoWal() throws Exception {
    Disk.replace(host.data().file("postgresql.conf"), "");

    assertThat(schedule.inForce(OLDER, with(BackupHold.DIFFERS))).isEqualTo(OLDER);
  }

  @Test
  void b03NewServerNeitherConfirmsNorLearnsARestoredPolicy() throws Exception {
    Disk.unmark(host.data().beside(Sibling.BACKUP_SCHEDULE));
    ClusterState cluster = with(BackupHold.UNCONFIRMED);

    schedule.update(OLDER, cluster);

    assertThat(schedule.review(OLDER, cluster)).isEqualTo(BackupHold.UNCONFIRMED);
    assertThat(schedule.whenHeld(OLDER, cluster)).isEmpty();
    put(Key.PRIMARY, host.settings().node());
    assertThat(schedule.whenHeld(OLDER, with(BackupHold.UNCONFIRMED))).hasSize(1);

    schedule.update(OLDER, with(BackupHold.CONFIRMED));
    assertThat(schedule.recorded()).isEqualTo(OLDER);
    assertThat(schedule.whenHeld(OLDER, with(BackupHold.CONFIRMED))).isEmpty();
  }

  @Test
  void newPrimaryBacksUpIntoTheStanzaThatGetsItsWal() throws Exception {
    Disk.unmark(host.data().beside(Sibling.BACKUP_SCHEDULE));
    BackupPolicy restored = policy("stanza=former at=03:00 keep=2");
    assertThat(schedule.whenHeld(restored, with(BackupHold.MOVED))).as("as a standby").isEmpty();
    put(Key.PRIMARY, host.settings().node());
    ClusterState cluster = with(BackupHold.MOVED);

    assertThat(schedule.inForce(restored, cluster))
        .isEqualTo(policy("stanza=main at=03:00 keep=0"));
    assertThat(schedule.whenHeld(restored, cluster).getFirst().hint())
        .endsWith("--stanza main --at 03:00 --keep NUMBER");
  }

  @Test
  void b03EnableWithoutKeepChangesAllButTheKnownRetention() throws Exception {
    BackupPolicy next = policy("stanza=main at=05:00 keep=2");
    ClusterState cluster = with(BackupHold.UNCHOSEN);

    schedule.update(null, cluster);
    schedule.update(next, cluster);

    assertThat(schedule.inForce(next, cluster)).isEqualTo(next);
    assertThat(schedule.whenHeld(next, cluster).getFirst().hint()).endsWith("05:00 --keep 10");
  }

  @Test
  void markOfADisableCountsOnlyIfTheServerHasStoppedArchiving() throws Exception {
    put(Key.LAST_BACKUP, "0");
    ClusterState cluster = with(BackupHold.CONFIRMED);
    assertThat(schedule.review(null, cluster)).isEqualTo(BackupHold.DIFFERS);

    Disk.replace(host.data().file("postgresql.conf"), "");
    assertThat(schedule.review(null, cluster)).isEqualTo(BackupHold.CONFIRMED);
    schedule.update(null, cluster);
    assertThat(schedule.exists()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"no policy, ", "no policy, 1700000000", "stanza=main at=02:00 keep=2, 0"})
  void b03ServerThatHasStoppedArchivingStillObjectsUnlessBackupsWereDisabled(
      String stored, String lastBackup) throws Exception {
    Disk.replace(host.data().file("postgresql.conf"), "");
    if (lastBackup != null) {
      put(Key.LAST_BACKUP, lastBackup);
    }

    assertThat(schedule.review(policy(stored), with(BackupHold.CONFIRMED)))
        .isEqualTo(BackupHold.DIFFERS);
  }

  @ParameterizedTest
  @CsvSource({"on, true, true", "always, true, true", "off, true, false", "on, false, false"})
  void serverWithoutARecordExpectsAScheduleOnlyIfItArchivesWithTheAgentsCommand(
      String mode, boolean ownCommand, boolean expected) throws Exception {
    Disk.unmark(host.data().beside(Sibling.BACKUP_SCHEDULE));
    Disk.replace(
        host.data().file("postgresql.conf"),
        "archive_mode = %s\narchive_command = '%s'\n"
            .formatted(mode, ownCommand ? LATEST.archiveCommand() : "true"));

    assertThat(schedule.whenIgnored()).hasSize(expected ? 1 : 0);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "version=2 state=confirmed", "version=1 state=later"})
  void b03HoldThatCannotBeReadHolds(String value) {
    put(Key.BACKUP_HOLD, value);

    assertThat(BackupHold.of(new ClusterState(keys, null)).holds()).isTrue();
  }

  private ClusterState with(BackupHold hold) {
    if (hold != BackupHold.NONE) {
      put(Key.BACKUP_HOLD, hold.encode());
    }
    return new ClusterState(Map.copyOf(keys), null);
  }

  private void put(Key key, String value) {
    keys.put(key.path(), new StoredValue(1, value));
  }

  private static BackupPolicy policy(String fields) {
    return BackupPolicy.parse("version=1 path=/backups " + fields);
  }
}
