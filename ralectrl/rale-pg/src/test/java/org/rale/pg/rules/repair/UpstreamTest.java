package org.rale.pg.rules.repair;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.States;
import org.rale.pg.rules.SiteFixture;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Server;

final class UpstreamTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # reported         | state     | accepts writes | allows a rewind
          primary            | PRIMARY   | true           | true
          promoted           | PROMOTED  | true           | false
          busy               | BUSY      | false          | false
          replica            | NOT_READY | false          | false
          of-a-later-release | NOT_READY | false          | false
          """)
  void lockHolderIsTheSource(
      String reported, Upstream.State state, boolean acceptsWrites, boolean allowsRewind) {
    Upstream source =
        Upstream.lockHolder(seen("node/pg1=conn=db1:5432 tl=2 lsn=1 state=" + reported))
            .orElseThrow();

    assertThat(source).isEqualTo(new Upstream("pg1", new Address("db1", 5432), 2, state, 7, 0));
    assertThat(source.acceptsWrites()).isEqualTo(acceptsWrites);
    assertThat(source.allowsRewind()).isEqualTo(allowsRewind);
  }

  @Test
  void p07PrimaryOfTheOtherSiteNeverHasTheTenureOfALocalOne() {
    Upstream source = Upstream.atOtherSite(SiteFixture.answerOf("x", SiteFixture.PRIMARY, true));
    Upstream next = Upstream.atOtherSite(SiteFixture.answerOf("x", "state=primary token=10", true));

    assertThat(source.tenure()).isNegative().isNotEqualTo(next.tenure());
  }

  @ParameterizedTest
  @CsvSource({"primary", "primary=pg2 i 3", "node/pg1", "node/pg1=state=primary"})
  void onlyAnotherServerWithTheLockAndAnAddressIsASource(String change) {
    assertThat(Upstream.lockHolder(seen(change))).isEmpty();
  }

  private static Observation seen(String change) {
    return Observations.of(new Server.Empty(), Data.NONE, States.healthy(change));
  }
}
