package org.rale.pg.rules.lock;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Sorting;
import org.rale.pg.admin.SiteStates;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Observations;

/** The local server pg2 is a standby of pg1, whose collations are sound. */
final class CollationBarTest {
  private static final Problem FINDING = Problem.of(ProblemCode.COLLATION_CHANGED, "it differs");

  private final Situation pg2 =
      new Situation().store("primary=pg1 j 4;last=pg1;sync=pg1 pg2;server/pg1=sorting=sound");
  private final CollationBar bar = new CollationBar();

  @BeforeEach
  void follow() {
    pg2.server = Observations.server("standby");
    pg2.warnings = List.of(Problem.of(ProblemCode.BAD_PAGES, "this is no reason for a bar"));
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # finding, examined, own record, primary's, verdict
          true,      true,     unknown,    sound,     DIFFERENT
          true,      false,    sound,      sound,     DIFFERENT
          true,      true,     different,  tolerated, TOLERATED
          true,      true,     sound,      unknown,   TOLERATED
          true,      true,     different,  unknown,   DIFFERENT
          false,     true,     different,  sound,     SOUND
          false,     false,    different,  sound,     DIFFERENT
          false,     false,    different,  tolerated, TOLERATED
          false,     false,    sound,      sound,     SOUND
          false,     false,    unknown,    sound,     UNKNOWN
          """)
  void p22StandbyIsBarredIfItHasTheFindingAndThePrimaryLacksIt(
      boolean finding, boolean examined, String own, String primary, Sorting verdict) {
    pg2.store("server/pg2=sorting=%s;server/pg1=sorting=%s".formatted(own, primary));
    pg2.examined = examined;
    if (finding) {
      pg2.warnings = List.of(pg2.warnings.getFirst(), FINDING);
    }
    Observation seen = pg2.seen();
    boolean barred = verdict == Sorting.DIFFERENT;

    assertThat(CollationBar.record(seen, Position.ZERO).sorting()).isEqualTo(verdict);
    assertThat(CollationBar.bars(seen)).isEqualTo(barred);
    assertThat(bar.barsReads(seen, /* inherited= */ true)).isEqualTo(barred);
    assertThat(CollationBar.obstacle(seen).map(Problem::code))
        .isEqualTo(barred ? Optional.of(ProblemCode.COLLATION_CHANGED) : Optional.empty());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          the primary has failed         | primary                                    | true
          it took the lock last          | last=pg2                                   | false
          an administrator has named it  | handover=pg2                               | false
          another one was named          | handover=pg3                               | true
          its successor never served     | primary;sync=pg2 pg1                       | false
          likewise in mode off           | primary;sync;position@9=2 900              | false
          its successor is starting      | sync=pg2 pg1                               | true
          likewise in mode off           | sync;position@9=2 900                      | true
          the other server has reported  | primary;sync;position@8=2 900;server/pg1@8=sorting=sound | true
          """)
  void p22LastPrimaryAndNamedSuccessorAreNeverBarred(String name, String keys, boolean barred) {
    pg2.store("server/pg2@9=sorting=different").store(keys).warnings = List.of(FINDING);

    assertThat(CollationBar.bars(pg2.seen())).as(name).isEqualTo(barred);
  }

  @Test
  void p22AcceptedFindingBarsNothing() {
    pg2.warnings = List.of(FINDING);
    pg2.accepted = "collation_changed";

    assertThat(CollationBar.sorting(pg2.seen())).isEqualTo(Sorting.TOLERATED);
  }

  @Test
  void p22FormerPrimaryOfAFollowingSiteIsNoMeasure() {
    pg2.store(SiteStates.site("following", 2)).warnings = List.of(FINDING);

    assertThat(CollationBar.bars(pg2.seen())).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"true, '', true", "true, collation_changed, false", "false, '', false"})
  void p22FindingKeepsReadsAwayUntilTheStoreHasAnswered(
      boolean finding, String accepted, boolean barred) {
    pg2.warnings = finding ? List.of(FINDING) : List.of();
    pg2.accepted = accepted;

    assertThat(bar.barsReads(pg2.seen().withCluster(ClusterState.EMPTY), /* inherited= */ false))
        .isEqualTo(barred);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # server,  examined, accepted,          keys,                         waits
          standby,   false,    '',                ,                             true
          standby,   true,     '',                ,                             false
          warm,      false,    '',                ,                             false
          starting,  false,    '',                ,                             false
          standby,   false,    collation_changed, ,                             false
          standby,   false,    '',                handover=pg2,                 false
          standby,   false,    '',                server/pg1=sorting=tolerated, false
          standby,   false,    '',                server/pg1,                   false
          """)
  void p22StandbyWaitsForAnExaminationThatCouldBarIt(
      String server, boolean examined, String accepted, @Nullable String keys, boolean waits) {
    pg2.store(keys).examined = examined;
    pg2.accepted = accepted;

    assertThat(awaits(server, 0)).isEqualTo(waits);
    assertThat(bar.barsReads(pg2.seen(), /* inherited= */ false)).isEqualTo(waits);
    assertThat(bar.barsReads(pg2.seen(), /* inherited= */ true)).isFalse();
  }

  @Test
  void p22WaitLastsOneTtlForEachStart() {
    assertThat(awaits("standby", 1000)).isTrue();
    assertThat(awaits("warm", 2000)).isTrue();
    assertThat(awaits("standby", 10_999)).isTrue();
    assertThat(awaits("standby", 11_000)).isFalse();

    assertThat(awaits("crashed", 12_000)).isFalse();
    assertThat(awaits("standby", 13_000)).isTrue();

    pg2.examined = true;
    assertThat(awaits("standby", 14_000)).isFalse();
  }

  private boolean awaits(String server, long now) {
    pg2.server = Observations.server(server);
    pg2.now = now;
    bar.observe(pg2.seen());
    return bar.awaitsExamination(pg2.seen());
  }
}
