package org.rale.pg.rules.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.PollSchedule;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Confinement;
import org.rale.pg.rules.model.Inheritance;

/** The agent has the instance i and the lease 3. */
final class PrimaryLockTest {
  private final Situation pg2 = new Situation().store("system=7;timeline=2;primary=pg2 i 3");
  private final Outbox out = new Outbox(new PollSchedule());
  private final PrimaryLock lock = new PrimaryLock(out, null);

  @Test
  void p01DeadlineCountsFromTheRequestAndAllowsForDriftAndTheFence() {
    pg2.now = 3000;
    renew(1000);

    assertThat(lock.validUntil()).isEqualTo(1000 + 9500 - Situation.FENCE_MARGIN_MS);
  }

  @Test
  void p01DeadlineFollowsTheTtlThatTheStoreHasGranted() {
    lock.renewed(pg2.seen(), new AgentInput.Exchanged(3, 4000, pg2.cluster(), false, ""), 0);

    assertThat(lock.validUntil()).isEqualTo(3800 - Situation.FENCE_MARGIN_MS);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # name                         | keys                 | armed | held
          its own lock                   |                      | true  | true
          a free lock                    | primary              | false | false
          another server's               | primary=pg1 i 3      | false | false
          a namesake's                   | primary=pg2 j 3      | false | false
          another lease                  | primary=pg2 i 4      | false | false
          a restored store               | restored=1           | false | false
          the first lock, before initdb  | system;timeline      | false | true
          a backup from before initdb    | system;timeline      | true  | false
          """)
  void p01OnlyTheOwnLockInACurrentStoreIsHeld(
      String name, @Nullable String keys, boolean armed, boolean held) {
    renew(0);
    if (armed) {
      lock.arm();
    }
    lock.read(pg2.store(keys).seen());

    assertThat(lock.held()).as(name).isEqualTo(held);
  }

  @Test
  void p01ReadDoesNotMoveTheDeadline() {
    renew(0);
    pg2.now = 5000;
    lock.read(pg2.seen());

    assertThat(lock.validUntil()).isEqualTo(8000);
  }

  @Test
  void p02GuardLearnsEachDeadlineOnlyWhileTheServerMayWriteUnderTheLock() {
    renew(0);
    assertThat(out.takeActions()).isEmpty();

    lock.arm();
    assertThat(lock.armed()).isTrue();
    renew(1000);
    assertThat(out.takeActions())
        .containsExactly(new Action.Deadline(8000), new Action.Deadline(9000));

    pg2.store("primary=pg1 j 4");
    renew(2000);
    assertThat(out.takeActions()).isEmpty();

    lock.disarm();
    pg2.store("primary=pg2 i 3");
    renew(3000);
    assertThat(out.takeActions()).isEmpty();
  }

  @Test
  void p01ServerWithoutTheLockIsNotArmed() {
    assertThatIllegalStateException().isThrownBy(lock::arm);
    assertThat(lock.armed()).isFalse();
    assertThat(out.takeActions()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"true, true, true", "true, false, false", "false, true, false"})
  void p09OnlyARunningPrimaryOnAShortLeaseOutlastsTheDeadline(
      boolean armed, boolean onShortLease, boolean held) {
    renew(0);
    if (armed) {
      lock.arm();
    }
    lock.expire(onShortLease);

    assertThat(lock.held()).isEqualTo(held);
  }

  @Test
  void p01ShortLeaseDoesNotBringBackALostLock() {
    renew(0);
    lock.arm();
    lock.read(pg2.store("primary").seen());
    lock.expire(/* onShortLease= */ true);

    assertThat(lock.held()).isFalse();
  }

  @Test
  void p03AbandonedLeaseIsRememberedAndHoldsNothing() {
    renew(0);
    lock.abandon();
    lock.abandon();

    assertThat(lock.abandoned()).isEqualTo(3);
    assertThat(lock.lease()).isZero();
    assertThat(lock.held()).isFalse();
    assertThat(lock.isOwned(pg2.seen())).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "pg2 i 2, true",
    "pg2 former 2, true",
    "pg2 i 3, false",
    "pg2 j 2, false",
    "pg1 i 2, false"
  })
  void p08OnlyAnotherLeaseOfTheSameInstanceIsLeftBehind(String owner, boolean leftBehind) {
    renew(0);

    assertThat(lock.leftBehind(pg2.store("primary=" + owner).seen())).isEqualTo(leftBehind);
  }

  @ParameterizedTest
  @CsvSource({"8000, true", "-1, false"})
  void p01NewAgentInheritsTheLockOnlyWithTheGuardsDeadline(long deadline, boolean primary) {
    PrimaryLock inherited =
        new PrimaryLock(out, new Inheritance(3, deadline, false, false, Confinement.NONE));

    assertThat(inherited.lease()).isEqualTo(3);
    assertThat(inherited.validUntil()).isEqualTo(deadline);
    assertThat(inherited.held()).isEqualTo(primary);
    assertThat(inherited.armed()).isEqualTo(primary);
  }

  private void renew(long sentAt) {
    lock.renewed(
        pg2.seen(),
        new AgentInput.Exchanged(3, Situation.TTL_MS, pg2.cluster(), false, ""),
        sentAt);
  }
}
