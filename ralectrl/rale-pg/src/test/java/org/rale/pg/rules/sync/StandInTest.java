package org.rale.pg.rules.sync;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.pg.rules.ReplicationFixture.Outcome;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.sync.PrimaryFixture.Receiver;

/** The standby b is down, and the setting names the stand-in. */
final class StandInTest {
  private static final Command START = new Command.StartStandIn();
  private static final Command STOP = new Command.StopStandIn();

  private final PrimaryFixture f = new PrimaryFixture();
  private final StandIn standIn = new StandIn(f.out);

  StandInTest() {
    f.put("server/b=conn=b:5432");
    f.load(Command.ALONE);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # enabled, keys,     loaded, in file, used
          true,      ,         b,      b,       true
          false,     ,         b,      b,       false
          true,      server/b, b,      b,       false
          true,      ,         '',     b,       false
          true,      ,         b,      '',      false
          """)
  void standInIsUsedOnlyWhereItSparesACheckpoint(
      boolean enabled, @Nullable String keys, String loaded, String inFile, boolean used) {
    f.standIn = enabled;
    f.putAll(keys);
    f.names = loaded;
    f.namesInFile = inFile;

    assertThat(names()).isEqualTo(used ? Command.ALONE : "");
  }

  @Test
  void standInStartsAsSoonAsTheServerHasItsName() {
    f.load("b");
    assertThat(employAfter(0).commands()).isEmpty();
    for (int poll = 0; poll < 5; poll++) {
      assertThat(employAfter(10).pollsSoon()).isTrue();
    }

    f.load(Command.ALONE);

    assertThat(employAfter(10).commands()).containsExactly(START);
    assertThat(employAfter(10).commands()).isEmpty();
  }

  @Test
  void standInIsStartedAnewIfTheServerHadAnotherSettingMeanwhile() {
    employAfter(0);
    f.load("b");
    employAfter(10);
    f.load(Command.ALONE);

    assertThat(employAfter(10).commands()).containsExactly(START);
  }

  @Test
  void settingIsEmptiedAfterThreeStartsInVain() {
    for (int attempt = 0; attempt < 3; attempt++) {
      assertThat(employAfter(1).commands()).containsExactly(START);
      assertThat(employAfter(999).commands()).isEmpty();
      assertThat(names()).isEqualTo(Command.ALONE);
    }

    Outcome last = employAfter(1);

    assertThat(last.commands()).isEmpty();
    assertThat(last.log()).singleElement().asString().endsWith("does not work");
    assertThat(names()).isEmpty();
  }

  @Test
  void failedStartIsRepeatedWithoutAPause() {
    employAfter(0);
    f.failure = "no free slot";

    assertThat(employAfter(10).commands()).containsExactly(START);
    assertThat(employAfter(10).commands()).containsExactly(START);
    assertThat(employAfter(10).log()).singleElement().asString().endsWith(": no free slot");
  }

  @Test
  void standInThatWorksIsOnlyWatched() {
    Receiver receiver = work();
    assertThat(employAfter(5000).commands()).as("without writes").isEmpty();

    for (int poll = 0; poll < 3; poll++) {
      receiver.flushed += 10;
      f.lsn += 20;
      assertThat(employAfter(5000).commands()).as("while it lags").isEmpty();
    }
    assertThat(f.polls.dueAt()).isEqualTo(f.now + 250);
  }

  @Test
  void standInThatStopsAcknowledgingIsReplacedAfterASecond() {
    work();
    f.lsn = 600;
    employAfter(0);
    f.failure = "another command has failed";

    assertThat(employAfter(999).commands()).isEmpty();
    assertThat(employAfter(1).commands()).containsExactly(START);
  }

  @Test
  void standInWhoseSenderIsNotSynchronousIsReplaced() {
    work();
    f.disobedient = Set.of(Command.STAND_IN);

    assertThat(employAfter(1000).commands()).containsExactly(START);
  }

  @Test
  void standInThatEndsIsReplacedAtOnceHoweverOftenItHasWorked() {
    Receiver receiver = work();
    for (int round = 0; round < 5; round++) {
      f.disconnect(receiver);
      assertThat(employAfter(10).commands()).containsExactly(START);
      receiver = work();
    }
  }

  @ParameterizedTest
  @CsvSource({"29999, 1, true", "30000, 1, false", "0, 2, false"})
  void withoutASessionTheStandInIsTrustedUntilACrashOrForHalfAMinute(
      long ms, int crashes, boolean trusted) {
    f.crashes = 1;
    work();
    f.now += ms;
    f.crashes = crashes;
    f.refuse(0);

    assertThat(standIn.isPresumedWorking(f.seen())).isEqualTo(trusted);
  }

  @Test
  void standInIsNotTrustedOnceItWasReplaced() {
    work();
    f.lsn = 600;
    employAfter(0);
    employAfter(1000);

    assertThat(standIn.isPresumedWorking(f.seen())).isFalse();
  }

  @Test
  void standInIsNotTrustedOnceItIsNoLongerWanted() {
    work();
    dismissAfter(0);

    assertThat(standIn.isPresumedWorking(f.seen())).isFalse();
  }

  @Test
  void standInStaysWhileTheServerOrItsFileNamesIt() {
    employAfter(0);
    f.namesInFile = "b";
    assertThat(dismissAfter(0)).isEmpty();
    f.names = "b";
    f.namesInFile = Command.ALONE;
    assertThat(dismissAfter(0)).isEmpty();

    f.load("b");

    assertThat(dismissAfter(0)).containsExactly(STOP);
    assertThat(dismissAfter(5000)).isEmpty();
  }

  @Test
  void standInOfAnEarlierAgentIsStoppedEverySecondUntilItHasGone() {
    f.connect(Command.STAND_IN, "", 0);
    f.load("b");

    assertThat(dismissAfter(0)).containsExactly(STOP);
    assertThat(dismissAfter(999)).isEmpty();
    assertThat(dismissAfter(1)).containsExactly(STOP);
  }

  @Test
  void standInThatHasFailedIsTriedAgainAtTheNextLossOfAStandby() {
    for (int attempt = 0; attempt < 4; attempt++) {
      employAfter(1000);
    }
    f.load("b");
    dismissAfter(0);

    assertThat(names()).isEqualTo(Command.ALONE);
  }

  private Receiver work() {
    employAfter(0);
    Receiver receiver = f.connect(Command.STAND_IN, "", 0);
    employAfter(10);
    return receiver;
  }

  private String names() {
    return standIn.names(f.seen(), f.primary());
  }

  private Outcome employAfter(long ms) {
    f.now += ms;
    return f.decide(seen -> standIn.employ(seen, f.primary()));
  }

  private List<Command> dismissAfter(long ms) {
    f.now += ms;
    return f.decide(seen -> standIn.dismiss(seen, f.primary())).commands();
  }
}
