package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Roster;
import org.rale.agentkeys.States;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.model.SiteReply;

final class SitesTest {
  private static final String OWN = "version=1 role=writing number=1 pairing=id side=first";
  private static final String OTHER = "version=1 role=following number=0 servers=x/x:5432";

  private final Observation seen =
      Observations.of(
          Observations.server("standby"),
          Data.NONE,
          States.healthy("primary", "site=" + OWN, "other-site=" + OTHER));
  private final Components parts =
      new Components(seen.policy(), null, Roster.NONE, SiteMark.of(seen.cluster()));

  @ParameterizedTest
  @CsvSource({"writing, false", "following, true"})
  void p20UnsentRequestForTheLockIsDroppedOnNewsOfALaterPromotion(String role, boolean sent) {
    parts.sites.ask(seen);
    parts.out.write(seen, Update.NONE.put(Key.PRIMARY, "pg2"));

    ServerReport report =
        ServerReport.parse(
                "version=1 pairing=id side=second role=%s number=2 servers=x/x:5432 node=x system=7 wal=2:1"
                    .formatted(role))
            .orElseThrow();
    parts.sites.replied(
        new SiteReply.Answer(new Address("x", 5432), report, false, 0, 0, 0, 0, false));
    parts.sites.ask(seen);

    assertThat(parts.out.hasWrite()).isEqualTo(sent);
  }
}
