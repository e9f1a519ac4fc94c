package org.rale.pg.rules.lock;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.States;
import org.rale.pg.admin.SiteStates;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.model.Data;

/** The local server is pg2. */
final class ResetBarTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          the last primary            | position=2 900;sync=pg2 -           | true
          mode off                    | position=2 900                      | true
          forced                      | position=0 0;sync=pg2 -             | false
          another one was forced      | position=0 0;sync=pg1 -             | true
          a standby has the commits   | position=0 0;sync=pg2 pg1           | true
          forced in the store's backup | position=0 0;sync=pg2 -;restored=1 | true
          adopted                     | system=1                            | false
          """)
  void p25OnlyAnAdministratorLiftsTheBar(String name, String keys, boolean barred) {
    Observation seen = reset(keys.split(";", -1));

    assertThat(new Eligibility().obstacle(seen).map(Problem::code))
        .as(name)
        .isEqualTo(barred ? Optional.of(ProblemCode.WAL_RESET) : Optional.empty());
  }

  @Test
  void p25FollowingSiteChoosesNoServerAndIsNotToldToForceOne() {
    assertThat(hint(SiteStates.site("following", 2))).startsWith("it is cloned");
  }

  @Test
  void hintNamesAnotherServerOnlyIfThereIsOne() {
    String own = "server/pg2=conn=db2:5432";

    assertThat(hint("position=2 900", own))
        .isEqualTo("restore a backup, or accept the loss with rale-pg failover --to pg2");
    assertThat(hint("position=2 900", own, "server/pg1=conn=db1:5432"))
        .startsWith("let another server take over");
  }

  private static String hint(String... keys) {
    return ResetBar.obstacle(reset(keys)).orElseThrow().hint();
  }

  private static Observation reset(String... keys) {
    return Observations.of(Observations.server("shut down"), Data.afterReset("1"), States.of(keys));
  }
}
