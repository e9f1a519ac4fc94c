package org.rale.pg.rules.sync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.sync.PrimaryFixture.quorum;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The token of the lock is 1. */
final class QuorumChangeTest {
  private final PrimaryFixture f = new PrimaryFixture();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # recorded | enforced | wanted | was fast | is fast | key meanwhile        | final
          b          | true     | b      | false    | false   | a b                  | true
          b          | false    | b      | false    | false   | a -                  | false
          b          | true     | c      | false    | false   | a -                  | false
          b          | true     |        | false    | false   | a -                  | true
          b          | true     | b      | false    | true    | a -                  | false
          b          | true     | b      | true     | false   | a -                  | false
          b          | true     | c      | true     | true    | a any1(b,c) term=1   | false
          b          | false    | c      | true     | true    | a -                  | false
          b          | true     | b c    | true     | true    | a any1(b,c) term=1   | true
          b c        | true     | b c d  | true     | true    | a any1(b,c,d) term=1 | false
          b c d      | true     | b c    | true     | true    | a any1(b,c,d) term=1 | false
          """)
  void p05KeyPromisesOnlyWhatHoldsUnderBothSettings(
      String recorded,
      boolean enforced,
      @Nullable String wanted,
      boolean wasFast,
      boolean fast,
      String key,
      boolean isFinal) {
    f.fast = wasFast;
    f.promise(recorded);

    QuorumChange change =
        QuorumChange.of(f.seen(), quorum(recorded), enforced, quorum(wanted), fast);

    assertThat(change.bridge().encode("a", change.bridgeTerm())).isEqualTo(key);
    assertThat(change.endsWithBridge()).isEqualTo(isFinal);
    assertThat(change.term()).isEqualTo(fast ? 1 : 0);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # recorded | wanted  | fast  | alone | raises count | has grantors
          b          | b       | false | false | false        | false
          b          | c       | false | true  | false        | false
          b          | c       | true  | false | false        | true
          b          |         | true  | true  | false        | false
                     | b c     | true  | false | false        | true
          b c        | b c d   | true  | false | true         | true
          b c d      | b c d e | true  | false | false        | true
          """)
  void p09ChangeKnowsWhatItDemandsOfTheStandbys(
      @Nullable String recorded,
      @Nullable String wanted,
      boolean fast,
      boolean alone,
      boolean raisesCount,
      boolean hasGrantors) {
    f.fast = fast;
    f.promise(recorded);

    QuorumChange change = QuorumChange.of(f.seen(), quorum(recorded), true, quorum(wanted), fast);

    assertThat(change.leavesPrimaryAlone()).isEqualTo(alone);
    assertThat(change.raisesCount()).isEqualTo(raisesCount);
    assertThat(change.hasGrantors()).isEqualTo(hasGrantors);
  }

  @ParameterizedTest
  @CsvSource({"true, 1, false", "false, 0, true"})
  void p09TermIsDroppedInTheFirstStepButAddedInTheLast(boolean fast, long term, boolean isFinal) {
    QuorumChange change = QuorumChange.ofTermOnly(f.seen(), quorum("b"), fast);

    assertThat(change.bridge().encode("a", change.bridgeTerm())).isEqualTo("a b");
    assertThat(change.term()).isEqualTo(term);
    assertThat(change.endsWithBridge()).isEqualTo(isFinal);
  }
}
