package org.rale.raled.authority;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class DeferredRotationTest {
  private final List<Runnable> scheduled = new ArrayList<>();
  private final List<Integer> attemptedAt = new ArrayList<>();
  private int minute;
  private boolean exposed;
  private boolean leader = true;
  private boolean rotationFails;

  private final DeferredRotation rotation =
      new DeferredRotation(
          () -> TimeUnit.MINUTES.toNanos(minute), scheduled::add, () -> exposed, this::attempt);

  private boolean attempt() {
    if (leader) {
      attemptedAt.add(minute);
      exposed = rotationFails;
    }
    return leader;
  }

  private void removeMember() {
    exposed = true;
    rotation.memberLeft();
  }

  private void runUntil(int lastMinute) {
    while (minute < lastMinute) {
      minute++;
      List<Runnable> due = List.copyOf(scheduled);
      scheduled.clear();
      due.forEach(Runnable::run);
    }
  }

  @Test
  void singleRotationRunsOneHourAfterTheLastMemberRemoval() {
    removeMember();
    runUntil(50);
    removeMember();
    assertThat(scheduled).hasSize(1);
    runUntil(300);
    assertThat(attemptedAt).containsExactly(110);
    assertThat(scheduled).isEmpty();
  }

  @Test
  void manualRotationCancelsTheDeferredOneUntilTheNextMemberRemoval() {
    removeMember();
    exposed = false;
    runUntil(100);
    assertThat(scheduled).isEmpty();
    removeMember();
    runUntil(300);
    assertThat(attemptedAt).containsExactly(160);
  }

  @Test
  void repeatsAFailedAttemptEveryHour() {
    rotationFails = true;
    removeMember();
    runUntil(200);
    assertThat(attemptedAt).containsExactly(60, 120, 180);
  }

  @Test
  void newLeaderRunsAnOverdueRotationImmediately() {
    leader = false;
    removeMember();
    runUntil(70);
    leader = true;
    runUntil(300);
    assertThat(attemptedAt).containsExactly(71);
  }
}
