package org.rale.pg.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.agentkeys.AgentSiteView.Condition.PRIMARY;
import static org.rale.agentkeys.AgentSiteView.Condition.STREAMING;
import static org.rale.agentkeys.AgentSiteView.Condition.UNREACHABLE;
import static org.rale.agentkeys.SiteStates.follows;
import static org.rale.agentkeys.SiteStates.view;
import static org.rale.agentkeys.SiteStates.writes;

import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Incident;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.SiteStates;
import org.rale.agentkeys.StoreNodes;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.pg.admin.ClusterHistory;

class SiteOutputTest {
  private static final ClusterState FOLLOWING =
      SiteStates.of(follows(2), writes(1), view(2, 1, PRIMARY, UNREACHABLE), "last-backup=5");

  private static final ClusterHistory SWITCHES =
      new ClusterHistory(
          List.of(
              new PrimaryChange(1000, 2, "", "pg1", -1, ChangeCause.SITE_PROMOTED),
              new PrimaryChange(9000, 4, "", "pg2", -1, ChangeCause.SITE_FORCED)),
          List.of(
              new Incident(
                  Incident.Kind.OUTAGE, 5000, -1, false, "pg1", 2, ChangeCause.SITE_DEMOTED)));

  private static String list(ClusterState state, ClusterHistory history) {
    Screen screen = new Screen(false, Map.of());
    new ListOutput(screen, "main", StoreNodes.UNKNOWN, Instant.ofEpochSecond(20))
        .show(state, history);
    return screen.toString();
  }

  @Test
  void followingSiteIsHealthy() {
    StatusOutput status = new StatusOutput("main", FOLLOWING, Map.of(), Map.of());

    assertThat(list(FOLLOWING, new ClusterHistory(List.of(), List.of())))
        .isEqualTo(
            """
            Cluster main is healthy, and follows the other site.

            Server  Address   Role     State      Version  Timeline     Lag
            pg1     db1:5432  standby  streaming                  2  1.0 kB
            pg2     db2:5432  standby  streaming                  2  1.0 kB

            Other site  Address    State
            dr1         far1:5432  primary
            dr2         far2:5432  unreachable

            Sites     this site follows, and the other writes
                      a disaster would lose about 1 s of commits
            Store     raled has not listed its members
            Backups   none are taken while this site follows
            """);
    assertThat(new CheckOutput("main", Diagnosis.of(FOLLOWING)).text())
        .isEqualTo(
            """
            OK: cluster main: follows the primary of the other site
            a disaster would lose about 1 s of commits
            """);
    assertThat(StatusCommand.exitCode(FOLLOWING)).isZero();
    assertThat(status.text())
        .contains("pg2: async standby, 1024 bytes and 0 s behind", "other site: dr2: unreachable");
    assertThat(status.json())
        .contains(
            "\"healthy\":true,\"primary\":null",
            """
            "site":{"role":"following","other_role":"writing","other_answers":true,"loss_seconds":1,\
            "other_servers":[{"node":"dr1","address":"far1:5432","state":"primary","reason":null},\
            """);
  }

  @Test
  void silentSiteIsNotShownAsCurrent() {
    ClusterState state =
        SiteStates.of(follows(2), writes(1), view(2, 30, UNREACHABLE, UNREACHABLE));

    assertThat(list(state, SWITCHES).replaceAll("\\s+", " "))
        .contains("has no primary to follow", "was last known to write", "up to 30 s");
    assertThat(StatusCommand.exitCode(state)).isEqualTo(3);
  }

  @Test
  void twoWritingSitesAreNotMistakenForFailingWrites() {
    assertThat(list(SiteStates.of(writes(4), writes(1), view(4, 0, PRIMARY, STREAMING)), SWITCHES))
        .startsWith("Cluster main accepts writes that the other site does not get.")
        .contains("CRITICAL  Both sites accept writes", "by force from the other site to pg2")
        .doesNotContain("Outage");
  }

  @Test
  void historyShowsEachChangeOfTheSitesRole() {
    assertThat(
            new HistoryOutput(SWITCHES.changes(), SWITCHES.incidents())
                .text(ZoneOffset.UTC)
                .lines()
                .skip(1))
        .map(line -> line.substring(26).replaceAll(" +", " "))
        .containsExactly(
            "- pg1 2 - planned switch from the other site",
            "pg1 - 2 - demotion of this site",
            "- pg2 4 - promotion of this site, forced by an administrator");
  }
}
