package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HistoryTest {
  private static final History.Instance OLD = new History.Instance("m1", "1");
  private static final History.Instance NEW = new History.Instance("m2", "2");

  private final History history = new History();

  @Test
  void lateReplyFromOldPrimaryToEarlierRequestIsNotSplitBrain() {
    history.sawWritable(OLD, 0, 1);
    history.sawWritable(NEW, 10, 11);
    history.sawWritable(OLD, 5, 20);
    assertThat(history.overlaps()).isEmpty();
    assertThat(history.staleAnswers()).isZero();
  }

  @Test
  void oldPrimaryWritableAfterItsSuccessorIsSplitBrain() {
    history.sawWritable(OLD, 0, 1);
    history.sawWritable(NEW, 10, 11);
    history.sawWritable(OLD, 12, 13);
    assertThat(history.overlaps()).hasSize(1);
    assertThat(history.staleAnswers()).isOne();
  }

  @Test
  void twoSitesMayBothBeWritableOnlyWithinAnAllowedPeriod() {
    History other = new History();
    history.sawWritable(OLD, 0, 1);
    other.sawWritable(NEW, 10, 11);
    assertThat(history.overlapsWith(other, List.of())).isEmpty();
    history.sawWritable(OLD, 20, 21);
    assertThat(history.overlapsWith(other, List.of())).hasSize(1);
    other.sawWritable(NEW, 40, 41);
    assertThat(other.overlapsWith(history, List.of())).hasSize(1);
    assertThat(history.overlapsWith(other, List.of(new History.Period(5, 25)))).isEmpty();
    assertThat(history.overlapsWith(other, List.of(new History.Period(5, 15)))).hasSize(1);
    assertThat(history.overlapsWith(other, List.of(new History.Period(15, 25)))).hasSize(1);
  }

  @Test
  void onlyLastCommitsOfReplacedPrimaryCountAsPrecedingFailover() {
    history.add(new History.Commit(1, OLD, 0, 1));
    history.add(new History.Commit(2, OLD, 20, 21));
    history.add(new History.Commit(3, NEW, 30, 31));
    assertThat(history.commits())
        .filteredOn(commit -> history.precedesFailover(commit, Duration.ofNanos(10)))
        .extracting(History.Commit::id)
        .containsExactly(2L);
  }

  @Test
  void recoveryTimeRunsUntilTheEndOfTheLastLongGapBetweenCommits() {
    List<History.Commit> commits =
        Stream.of(11, 30, 31, 45, 46)
            .map(time -> new History.Commit(time, OLD, time, time))
            .toList();
    assertThat(History.untilLastGap(commits, Duration.ofNanos(5), 10, 50)).hasNanos(35);
  }

  @Test
  void gapIncludesOutageThatHasNotEnded() {
    assertThat(History.longestGap(List.of(new History.Commit(1, OLD, 4, 5)), 0, 50)).hasNanos(45);
  }
}
