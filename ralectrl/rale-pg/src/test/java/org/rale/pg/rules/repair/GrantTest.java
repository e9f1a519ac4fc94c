package org.rale.pg.rules.repair;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.ReplicationFixture.Outcome;
import org.rale.pg.rules.model.Command;

final class GrantTest {
  private final StandbyFixture f = new StandbyFixture();
  private final Grant grant = f.grant;
  private boolean withdrawn;

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # hot, loaded, in file, is set
          true,  7,      7,       false
          true,  0,      7,       true
          true,  7,      0,       true
          true,  6,      6,       true
          false, 0,      0,       false
          """)
  void p09TermIsSetUntilBothTheServerAndItsFileHaveIt(
      boolean hot, long loaded, long inFile, boolean set) {
    f.hot = hot;
    f.granted = loaded;
    f.grantedInFile = inFile;

    assertThat(grantAfter(0).commands()).isEqualTo(set ? List.of(new Command.Grant(7)) : List.of());
  }

  @Test
  void p09FailedGrantIsReportedAndRepeatedAfterASecond() {
    f.failure = "the file is read-only";
    Outcome failed = grantAfter(0);
    assertThat(failed.code()).isEqualTo(ProblemCode.COMMAND_FAILED);
    assertThat(failed.commands()).isEmpty();
    f.failure = "";

    assertThat(grantAfter(999).commands()).isEmpty();
    assertThat(grantAfter(1).commands()).containsExactly(new Command.Grant(7));
  }

  @ParameterizedTest
  @CsvSource({"0, 0, true", "7, 0, false", "0, 7, false"})
  void p09GrantIsWithdrawnOnlyOnceNeitherTheServerNorItsFileHasIt(
      long loaded, long inFile, boolean expected) {
    f.put("primary");
    f.granted = loaded;
    f.grantedInFile = inFile;

    assertThat(withdraw()).isEqualTo(expected ? List.of() : List.of(new Command.Grant(0)));
    assertThat(withdrawn).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # what the agent has seen, is known to grant nothing
          nothing,                   false
          start,                     true
          none,                      true
          start grant,               false
          none grant,                false
          start term,                false
          """)
  void p09WarmStandbyRestartsUnlessItIsKnownToHaveLoadedNoGrant(String history, boolean known) {
    f.put("primary");
    for (String event : StandbyFixture.words(history)) {
      switch (event) {
        case "start" -> grant.starting();
        case "grant" -> grantAfter(0);
        case "none" -> observeAfter(0, 0);
        case "term" -> observeAfter(0, 7);
        default -> {}
      }
    }
    f.hot = false;
    f.granted = 0;

    assertThat(withdraw()).isEqualTo(known ? List.of() : List.of(new Command.Stop()));
    assertThat(withdrawn).isEqualTo(known);
  }

  @Test
  void p09GrantRunsOutFromTheFirstReportWithoutIt() {
    observeAfter(0, 0);
    assertThat(grant.withdrawnAt()).as("an earlier agent's grant").isEqualTo(f.now);
    observeAfter(100, 0);
    observeAfter(100, 7);
    observeAfter(100, 7);
    assertThat(grant.withdrawnAt()).isEqualTo(f.now - 300);

    observeAfter(100, 0);

    assertThat(grant.withdrawnAt()).isEqualTo(f.now);
  }

  @Test
  void p09GrantThatNoReportHasShownMustRunOutToo() {
    observeAfter(0, 0);
    grantAfter(100);

    observeAfter(100, 0);

    assertThat(grant.withdrawnAt()).isEqualTo(f.now);
  }

  private void observeAfter(long ms, long term) {
    f.now += ms;
    f.granted = term;
    grant.observe(f.seen(), f.standby());
  }

  private Outcome grantAfter(long ms) {
    f.now += ms;
    return f.decide(seen -> grant.set(seen, f.standby(), 7));
  }

  private List<Command> withdraw() {
    return f.decide(seen -> withdrawn = grant.withdraw(seen, f.standby())).commands();
  }
}
