package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.diagnosis.Diagnosis;

/** The texts here are stored formats: never change them. */
final class OperationFormatsTest {
  private static final String POLICY =
      "version=1 location=directory path=/mnt/backup stanza=main at=02:00 keep=2";

  @Test
  void cutoverOfVersion1IsReadAndWritten() {
    String stored =
        "version=1 id=7f kind=upgrade phase=converting node=pg1 former=71 target=ab poolers=true"
            + " reason=";
    ClusterState state = state(Key.CUTOVER, stored);
    Cutover cutover =
        new Cutover(
            "7f",
            Cutover.Kind.UPGRADE,
            Cutover.Phase.CONVERTING,
            "pg1",
            "71",
            "ab",
            true,
            Cutover.Method.BESIDE,
            "");
    assertThat(Cutover.underWay(state)).isEqualTo(cutover);
    assertThat(cutover.replacing(state).changes().get(0).value()).isEqualTo(stored);
  }

  @Test
  void goalOfARestoreIsOptionalAndSurvivesEachPhase() {
    String of06 =
        "version=1 id=7f kind=restore phase=committed node=pg1 former=71 target=ab poolers=false"
            + " reason= method=in_place";
    String stored = of06 + " to=2027-03-01T14:30:00.000001Z timeline=2 stanza=main repository=cd";
    for (String value : List.of(of06, stored)) {
      ClusterState state = state(Key.CUTOVER, value);
      Cutover cutover = Cutover.of(state).canceled("why").in(Cutover.Phase.COMMITTED);
      assertThat(cutover.replacing(state).changes().get(0).value()).isEqualTo(value);
      assertThat(cutover.problem().orElseThrow().hint()).endsWith("rale-pg restore --finish");
    }
    assertThat(Cutover.of(state(Key.CUTOVER, stored)).cause().message())
        .endsWith("to 2027-03-01 14:30:00.000001 UTC on timeline 2");
    assertThat(Cutover.of(state(Key.CUTOVER, stored.replace("-03-", "-13-"))).goal()).isNull();
  }

  @Test
  void agentTaskOrderRoundTripsInVersion1AndNewerVersionIsIgnored() {
    String stored =
        "{'version':1,'id':'7f','task':'check_upgrade','servers':['pg1'],'arguments':{'to':'18'}}"
            .replace('\'', '"');
    Order order = new Order("7f", Order.Task.CHECK_UPGRADE, List.of("pg1"), Map.of("to", "18"));
    assertThat(Order.parse(stored)).isEqualTo(order);
    assertThat(order.encode()).isEqualTo(stored);
    assertThat(Order.parse(stored.replace(":1,", ":2,"))).isNull();
  }

  @Test
  void backupPolicyOfVersion1IsReadAndWritten() {
    assertThat(BackupPolicy.parse(POLICY).encode()).isEqualTo(POLICY);
  }

  @Test
  void backupPolicyNamesTheReadingOnlyIfThatWasChosen() {
    assertThat(BackupPolicy.parse(POLICY).reading()).isEqualTo(BackupPolicy.Reading.AUTO);
    assertThat(BackupPolicy.parse(POLICY + " read=no").withKeep(9).withStanza("b").encode())
        .endsWith("9 read=no");
  }

  @Test
  void restoresOfTheLatestBackupsAreRemembered() {
    ClusterState state = States.healthy();
    for (int number = 100; number <= 200; number++) {
      Instant now = Instant.ofEpochSecond(number);
      state = States.after(RestoredBackups.record(state, "20270101-000" + number + "F", now));
    }
    state = States.after(RestoredBackups.record(state, "no label", Instant.EPOCH));

    assertThat(RestoredBackups.when(state, "20270101-000100F")).isEmpty();
    assertThat(RestoredBackups.when(state, "20270101-000101F"))
        .contains(Instant.ofEpochSecond(101));
    assertThat(
            RestoredBackups.when(
                States.of("restored-backups=version=2 20270101-000101F=5"), "20270101-000101F"))
        .isEmpty();
  }

  @Test
  void failedRestoresAreRecordedOnceAndOnlyByTheirLabels() {
    String label = "20270101-020000F";
    Order.Reply reply =
        new Order.Reply(
            1, Order.Reply.State.FAILED, "", Map.of("unrestorable", label + " other"), List.of());

    ClusterState state =
        States.after(RestoredBackups.recordFailures(States.healthy(), reply, Instant.EPOCH));

    assertThat(RestoredBackups.failed(state)).containsExactly(label);
    assertThat(RestoredBackups.when(state, label)).isEmpty();
    assertThat(RestoredBackups.recordFailures(state, reply, Instant.EPOCH)).isEqualTo(Update.NONE);
  }

  @Test
  void backupPolicyWithShellSyntaxIsIgnored() {
    assertThat(BackupPolicy.parse(POLICY.replace("backup", "$(id)"))).isNull();
    assertThat(BackupPolicy.parse(POLICY.replace("main", "a;b"))).isNull();
  }

  @Test
  void lastScheduledBackupTimeIsYesterdaysUntilTodaysIsReached() {
    BackupPolicy policy = BackupPolicy.parse(POLICY);
    assertThat(policy.lastScheduled(Instant.parse("2027-03-02T01:59:59Z")))
        .isEqualTo("2027-03-01T02:00:00Z");
    assertThat(policy.lastScheduled(Instant.parse("2027-03-02T02:00:00Z")))
        .isEqualTo("2027-03-02T02:00:00Z");
  }

  @Test
  void diagnosisGivesTheAgeOfTheLastBackup() {
    assertThat(Diagnosis.of(state(Key.LAST_BACKUP, "1000")).backupAge(Instant.ofEpochSecond(4900)))
        .isEqualTo("the last backup ended 1 h 5 min ago");
  }

  private static ClusterState state(Key key, String value) {
    return new ClusterState(Map.of(key.path(), StoredValue.read(key.path(), 1, value)), null);
  }
}
