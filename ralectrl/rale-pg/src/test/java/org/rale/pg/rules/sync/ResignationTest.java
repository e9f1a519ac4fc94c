package org.rale.pg.rules.sync;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.pg.rules.sync.PrimaryFixture.Receiver;

/** Failover is fast, and the standby b streams. */
final class ResignationTest {
  private final PrimaryFixture f = new PrimaryFixture();
  private final Resignation resignation = new Resignation(f.disk, f.witnesses);
  private final Receiver b = f.standby("b", "");
  private long heldSince = f.now;

  ResignationTest() {
    f.fast = true;
    f.promise("b");
    f.progress.step(f.seen(), f.primary());
    f.probeDisk("");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # quorum | alive | report of b   | keys          | has a successor
          b        | b     |               |               | true
          b        | b     |               | sync=a b      | false
          b        | b     |               | primary=a i 0 | false
          b        | b     |               | pause=1       | false
          b        | b     | lead=off      |               | false
          b        | c     |               |               | false
          b        | b c   | disk=strained |               | false
          b        | b     | delayed=1     |               | false
          b c      | b c   | disk=strained |               | true
          b c      | b     |               |               | false
          b c d    | b c   |               |               | true
          """)
  void p12SuccessorMustBeAbleToTakeOverAtOnceAndHaveAGoodDisk(
      String quorum, String alive, @Nullable String ofB, @Nullable String keys, boolean expected) {
    f.standby("c", "");
    f.standby("d", "");
    f.report("b", ofB);
    f.promise(quorum);
    f.putAll(keys);

    assertThat(Resignation.hasSuccessor(f.seen(), alive::contains)).isEqualTo(expected);
  }

  @Test
  void p12SoundPrimaryStaysWhateverTheStoreSaysOfItsDisk() {
    f.report("a", "disk=failing");

    assertThat(f.msUntil(2000, () -> decide().isPresent())).isNull();
  }

  @Test
  void p12UnreachablePrimaryResignsAlthoughNoStandbyStreams() {
    dropStream();
    f.closePort();
    assertThat(decide()).as("a fault from before the promotion").isEmpty();

    assertThat(decide()).contains("no other machine can connect to its PostgreSQL");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void p12FailingDiskCostsTheRoleOnlyIfAStandbyStreams(boolean streams) {
    if (!streams) {
      dropStream();
    }
    breakDisk();
    f.report("a", "disk=failing");

    assertThat(decide())
        .isEqualTo(streams ? Optional.of("its disk is full or failing") : Optional.empty());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void p12HungDiskCostsTheRoleOnlyIfSessionsWaitForIt(boolean sessionsWait) {
    f.waitsForDisk = sessionsWait;
    f.report("a", "disk=hung");
    f.now += 1000;
    f.disk.step(f.seen());
    assertThat(decide()).isEmpty();
    for (int poll = 0; poll < 4; poll++) {
      f.now += 1000;
      f.disk.observe(f.seen());
    }

    assertThat(decide())
        .isEqualTo(sessionsWait ? Optional.of("its disk holds up commits") : Optional.empty());
  }

  @ParameterizedTest
  @CsvSource({"0, , 0", "1000, , 2000", "1000, node/a, 2000", "6000, , 10000"})
  void p12StandbysGetTwiceAsLongToReportTheirDisksAsThePrimaryTook(
      long unreportedMs, @Nullable String keys, long waitMs) {
    breakDisk();
    f.putAll(keys);
    f.now += unreportedMs;
    assertThat(decide()).isEmpty();
    f.report("a", "disk=failing");

    assertThat(f.msUntil(15_000, () -> decide().isPresent())).isEqualTo(waitMs);
  }

  @Test
  void p12FaultThatFollowsTheRoleDelaysEachResignationThreeTimesAsLong() {
    f.closePort();
    for (long delayMs : List.of(0, 1000, 3000, 9000, 27_000, 81_000, 243_000, 600_000, 600_000)) {
      promote();
      if (delayMs > 0) {
        f.now += delayMs - 1;
        assertThat(decide()).isEmpty();
        f.now++;
      }
      assertThat(decide()).isPresent();
    }
  }

  @ParameterizedTest
  @CsvSource({"59999, false", "60000, true"})
  void p12FaultAfterAMinuteOfServiceIsNoRelapse(long soundMs, boolean resignsAtOnce) {
    f.closePort();
    promote();
    assertThat(decide()).isPresent();
    f.witnesses.dismiss();
    promote();
    f.now += soundMs - 1500;
    f.witness("b", "a");
    f.now += 1500;
    assertThat(decide()).isEmpty();
    f.witness("b", "a");

    assertThat(decide().isPresent()).isEqualTo(resignsAtOnce);
  }

  @Test
  void p12AnotherFaultIsNoRelapse() {
    f.closePort();
    promote();
    assertThat(decide()).isPresent();
    f.witnesses.dismiss();
    promote();
    breakDisk();
    f.report("a", "disk=failing");

    assertThat(decide()).isPresent();
  }

  private void promote() {
    heldSince = ++f.now;
    assertThat(decide()).isEmpty();
  }

  private void dropStream() {
    f.disconnect(b);
    f.progress.step(f.seen(), f.primary());
  }

  /** Lets the disk fail for as long as is tolerated, and a probe more. */
  private void breakDisk() {
    f.now += 1000;
    f.probeDisk("read-only");
    f.now += f.stallTimeoutMs;
    assertThat(decide()).isEmpty();
    f.probeDisk("read-only");
  }

  private Optional<String> decide() {
    return resignation.decide(f.seen(), heldSince, f.progress);
  }
}
