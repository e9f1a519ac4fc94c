package org.rale.pg.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.States;

class PatroniViewTest {
  @Test
  void clusterJsonListsMembersInPatroniFormat() {
    PatroniView view =
        new PatroniView(
            States.healthy(States.PRIMARY + " http=8008", "pause=pg1"), List.of(), List.of());
    assertThat(view.cluster("main").json())
        .isEqualTo(
            """
            {"members":[{"name":"pg1","role":"leader","state":"running",\
            "api_url":"http://db1:8008/patroni","host":"db1","port":5432,"timeline":2},\
            {"name":"pg2","role":"sync_standby","state":"streaming","host":"db2","port":5432,\
            "timeline":2,"lag":648}],"scope":"main","pause":true}
            """);
  }

  @Test
  void historyHasARowForEachEndedTimeline() {
    PatroniView view = new PatroniView(States.healthy(), List.of(new Position(1, 4096)), List.of());
    assertThat(view.history().json()).isEqualTo("[[1,4096,\"unknown\"]]\n");
  }
}
