package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.bytes.MalformedException;

final class TypedOrderTest {
  private static final String STORED_POLICY =
      "version=1 location=directory path=/backups stanza=main at=02:00 keep=2";
  private static final BackupPolicy POLICY = BackupPolicy.parse(STORED_POLICY);
  private static final String RESTORE =
      "leader=pg1 timeline=3 keep-settings=true micros=1767225600000001";

  /** The arguments are those that release 0.9 reads too. */
  @Test
  void eachOrderKeepsItsStoredForm() throws MalformedException {
    var restore =
        new TypedOrder.CheckRestore(
            "pg1",
            POLICY,
            Optional.of(Instant.parse("2026-01-01T00:00:00.000001Z")),
            3,
            "",
            true,
            false,
            Optional.empty(),
            TypedOrder.Source.STORED);
    var upgrade = new TypedOrder.CheckUpgrade("pg1", Optional.of(POLICY), "18", false);

    assertStored(new TypedOrder.CheckRepository(POLICY), "CHECK_REPOSITORY");
    assertStored(
        new TypedOrder.PlanExpiry(POLICY, TypedOrder.PlanExpiry.After.FULL_BACKUP),
        "CHECK_REPOSITORY expiry-after=full_backup");
    assertStored(
        new TypedOrder.PlanExpiry(POLICY, TypedOrder.PlanExpiry.After.UPGRADE_IN_PLACE),
        "CHECK_REPOSITORY expiry-after=upgrade_in_place");
    assertStored(new TypedOrder.ExpireBackups(POLICY), "EXPIRE_BACKUPS");
    assertStored(new TypedOrder.CreateStanza(POLICY), "CREATE_STANZA");
    assertStored(new TypedOrder.CheckStanza(POLICY), "CHECK_STANZA");
    assertStored(new TypedOrder.TakeBackup(POLICY, true), "TAKE_BACKUP full=true");
    assertStored(
        new TypedOrder.VerifyBackup(POLICY, "1F", true), "VERIFY_BACKUP backup=1F dry-run=true");
    assertStored(restore, "CHECK_RESTORE " + RESTORE);
    assertStored(
        new TypedOrder.CheckRestore(
            "pg1",
            POLICY,
            Optional.empty(),
            0,
            "",
            false,
            false,
            Optional.empty(),
            TypedOrder.Source.GUESSED),
        "CHECK_RESTORE leader=pg1 timeline=0 keep-settings=false source=guessed");
    assertStored(
        new TypedOrder.CheckRestore(
            "pg1",
            POLICY,
            Optional.empty(),
            0,
            "1F",
            false,
            true,
            Optional.empty(),
            TypedOrder.Source.STORED),
        "CHECK_RESTORE leader=pg1 timeline=0 backup=1F force=true keep-settings=false");
    assertStored(
        new TypedOrder.PrepareRestore(restore.along(2), 5),
        "PREPARE_RESTORE " + RESTORE + " timeline=2 reserved=5");
    assertStored(upgrade, "CHECK_UPGRADE leader=pg1 to=18");
    assertStored(new TypedOrder.PrepareUpgrade(upgrade), "PREPARE_UPGRADE leader=pg1 to=18");
    assertStored(new TypedOrder.FinishUpgrade(Optional.empty()), "FINISH_UPGRADE policy=");
  }

  @Test
  void omittedFlagsAreOff() throws MalformedException {
    assertThat(TypedOrder.decode(order("TAKE_BACKUP")))
        .isEqualTo(new TypedOrder.TakeBackup(POLICY, false));
    assertThat(TypedOrder.decode(order("VERIFY_BACKUP backup=")))
        .isEqualTo(new TypedOrder.VerifyBackup(POLICY, "", false));
  }

  @ParameterizedTest
  @CsvSource({
    "CHECK_RESTORE, micros, yesterday",
    "CHECK_RESTORE, micros, ''",
    "CHECK_RESTORE, micros, -1",
    "CHECK_RESTORE, micros, 99999999999999999999",
    "CHECK_RESTORE, timeline, 0x2",
    "CHECK_RESTORE, keep-settings, yes",
    "CHECK_RESTORE, leader, ''",
    "CHECK_RESTORE, policy, ''",
    "PREPARE_RESTORE, reserved, 0",
    "VERIFY_BACKUP, dry-run, 1",
    "CHECK_REPOSITORY, expiry-after, soon",
    "CHECK_UPGRADE, to, bin",
    "FINISH_UPGRADE, policy, version=2"
  })
  void malformedValueIsRefusedByName(String task, String name, String value) {
    Order order = order(task + " " + RESTORE + " " + name + "=" + value);

    assertThatThrownBy(() -> TypedOrder.decode(order))
        .isInstanceOf(MalformedException.class)
        .hasMessageEndingWith(name);
  }

  private static void assertStored(TypedOrder typed, String words) throws MalformedException {
    assertThat(typed.toOrder("7f", List.of("pg1"))).isEqualTo(order(words));
    assertThat(TypedOrder.decode(order(words))).isEqualTo(typed);
  }

  /** Takes the task and its arguments, of which the last with a name counts. */
  private static Order order(String words) {
    Map<String, String> arguments = new HashMap<>(Map.of("policy", STORED_POLICY));
    Stream.of(words.split(" "))
        .skip(1)
        .map(word -> word.split("=", 2))
        .forEach(pair -> arguments.put(pair[0], pair[1]));
    return new Order("7f", Order.Task.valueOf(words.split(" ")[0]), List.of("pg1"), arguments);
  }

  @Test
  void termsOfOverwritingSurviveTheStore() throws Exception {
    var restore =
        new TypedOrder.CheckRestore(
            "pg1",
            POLICY,
            Optional.empty(),
            0,
            "",
            false,
            false,
            Optional.of(new TypedOrder.InPlace(Optional.of(POLICY.withKeep(9)), true)),
            TypedOrder.Source.STORED);
    for (TypedOrder order :
        List.of(
            restore,
            new TypedOrder.PrepareRestore(restore.withoutArchive(), 4),
            new TypedOrder.CheckUpgrade("pg1", Optional.empty(), "18", true),
            new TypedOrder.ArchiveWal(POLICY))) {
      assertThat(TypedOrder.decode(Order.parse(order.toOrder("7f", List.of("pg1")).encode())))
          .isEqualTo(order);
    }
  }
}
