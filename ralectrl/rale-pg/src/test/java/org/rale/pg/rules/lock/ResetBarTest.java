package org.rale.pg.rules.lock;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.States;
import org.rale.agentkeys.StoredValue;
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

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # name,                             choice, last lock, timeline, server,    holder, barred
          a timeline is reserved,             5,      6,         4,        shut down, pg2,    true
          the server is being promoted,       5,      6,         4,        standby,   pg2,    false
          it was started without the lock,    5,      6,         4,        standby,   ,       true
          no timeline is reserved yet,        5,      6,         3,        shut down, pg2,    false
          a timeline was only registered,     5,      4,         4,        shut down, ,       false
          an adoption is under way,           0,      6,         4,        shut down, pg2,    false
          """)
  void p25ChoiceCoversOnePromotion(
      String name,
      long chosenAt,
      long lockedAt,
      long timeline,
      String server,
      @Nullable String holder,
      boolean barred) {
    Map<String, StoredValue> keys = new HashMap<>();
    keys.put(Key.ABANDONED.path(), new StoredValue(5, "3"));
    keys.put(Key.TIMELINE.path(), new StoredValue(7, Long.toString(timeline)));
    keys.put(Key.LAST.path(), new StoredValue(lockedAt, "pg2"));
    if (chosenAt != 0) {
      keys.put(Key.POSITION.path(), new StoredValue(chosenAt, "0 0"));
    }
    if (holder != null) {
      keys.put(Key.PRIMARY.path(), new StoredValue(lockedAt, holder + " i 3"));
    }
    Observation seen =
        Observations.of(
            Observations.server(server), Data.afterReset("1"), new ClusterState(keys, null));

    assertThat(ResetBar.obstacle(seen).isPresent()).as(name).isEqualTo(barred);
  }

  @Test
  void p25FollowingSiteChoosesNoServerAndIsNotToldToForceOne() {
    assertThat(hint(SiteStates.site("following", 2))).startsWith("it is cloned");
  }

  @Test
  void p25SiteThatTakesOverIsToldHowToForceItsOnlyServer() {
    assertThat(hint(SiteStates.site("writing", 3) + " required-tl=0 required-lsn=0"))
        .endsWith("rale-pg failover --to pg2");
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
