package org.rale.pg.server.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.SharedConfiguration;

final class SiteHbaLineTest {
  private static final List<String> CLIENTS =
      List.of("host replication all 10.0.0.0/8 reject", "host all all all md5");
  private static final String FILE = String.join("\n", CLIENTS) + "\n";

  @Test
  void ruleIsAddedOnceAndRemovedWithoutATrace() {
    String paired = SiteHbaLine.in(FILE, true);

    assertThat(paired).startsWith("hostssl replication,postgres rale_site all scram-sha-256");
    assertThat(SiteHbaLine.in(paired, true)).isEqualTo(paired);
    assertThat(SiteHbaLine.in(paired, false)).isEqualTo(FILE);
  }

  @Test
  void drillsRejectionStaysFirstUntilAnotherRunOrTheEndOfThePairing() {
    String paired = SiteHbaLine.in(FILE, true);
    String drill = SiteHbaLine.forRun(paired, true);

    assertThat(drill).startsWith("host replication rale_site all reject").endsWith(paired);
    assertThat(SiteHbaLine.forRun(drill, true)).isEqualTo(drill);
    assertThat(SiteHbaLine.in(SiteHbaLine.forRun(FILE, true), true)).isEqualTo(drill);
    assertThat(HiddenRules.among(AccessRule.in(drill), "replicator")).isEmpty();
    assertThat(SharedBlock.rulesToShare(drill, "replicator"))
        .containsExactly("host all all all md5");
    assertThat(SiteHbaLine.forRun(drill, false)).isEqualTo(paired);
    assertThat(SiteHbaLine.in(drill, false)).isEqualTo(FILE);
  }

  @Test
  void drillsRejectionEndsEvenIfAnEditorHasReformattedIt() {
    String saved = "host\treplication   rale_site\tall  reject # rale-pg drill\r\n" + FILE;
    String administrators = "host replication rale_site all reject\n" + FILE;

    assertThat(SiteHbaLine.forRun(saved, false)).isEqualTo(FILE);
    assertThat(SiteHbaLine.forRun(saved, true)).isEqualTo(SiteHbaLine.forRun(FILE, true));
    assertThat(SiteHbaLine.forRun(administrators, false)).isEqualTo(administrators);
  }

  @Test
  void narrowerRuleOfTheAdministratorReplacesIt() {
    String narrowed = "hostssl replication,postgres rale_site 10.1.0.0/16 scram-sha-256\n" + FILE;

    assertThat(SiteHbaLine.in(narrowed, true)).isEqualTo(narrowed);
    assertThat(SiteHbaLine.in(narrowed, false)).isEqualTo(narrowed);
  }

  @Test
  void ruleStaysAboveTheSharedOnesAndRaisesNoWarning() {
    String paired = SiteHbaLine.in(FILE, true);
    List<String> toShare = SharedBlock.rulesToShare(paired, "replicator");
    String shared =
        SharedBlock.withRules(
            paired, SharedConfiguration.NONE.with(Map.of(), toShare), "replicator");

    assertThat(toShare).containsExactly("host all all all md5");
    assertThat(SharedBlock.above(shared)).contains("rale_site");
    assertThat(SharedBlock.localRules(shared, "replicator")).isEmpty();
    assertThat(HiddenRules.among(AccessRule.in(shared), "replicator")).isEmpty();
  }
}
