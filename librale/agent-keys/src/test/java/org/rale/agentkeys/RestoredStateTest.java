package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RestoredStateTest {
  private static final Roster TWO =
      new Roster("77", Map.of("a", new Address("h1", 5432), "b", new Address("h2", 5433)));

  /** Returns a state in which the keys, each given as PATH:VALUE, were written in this order. */
  private static ClusterState written(String... keys) {
    Map<String, StoredValue> entries = new HashMap<>();
    long revision = 0;
    for (String key : keys) {
      String[] parts = key.split(":", 2);
      entries.put(parts[0], new StoredValue(++revision, parts[1]));
    }
    return new ClusterState(entries, null);
  }

  @Test
  void stateCountsAsRestoredUntilTimelineAndAnyWalPositionAreRewritten() {
    assertThat(written("timeline:2", "position:2 9").isRestored()).isFalse();
    assertThat(written("timeline:2", "position:2 9", "restored:x").isRestored()).isTrue();
    assertThat(written("restored:x").isRestored()).isTrue();
    assertThat(written("position:2 9", "restored:x", "timeline:3").isRestored()).isTrue();
    assertThat(written("timeline:2", "restored:x", "position:2 9").isRestored()).isTrue();
    // The steps that earlier releases asked of an administrator, and an earlier agent's promotion.
    assertThat(written("restored:x", "timeline:3").isRestored()).isFalse();
    assertThat(written("restored:x", "timeline:3", "position:3 9").isRestored()).isFalse();
  }

  @Test
  void primaryRecordedBeforeRestoreIsNotReportedAsLeader() {
    assertThat(written("primary:a i 1", "node/a:state=primary").leader()).isNotNull();
    assertThat(written("primary:a i 1", "node/a:state=primary", "restored:x").leader()).isNull();
  }

  @Test
  void emptyOrRestoredStoreDoesNotRemoveServersFromRoster() {
    String server = "server/a:conn=h1:5432";
    assertThat(TWO.updatedBy(ClusterState.EMPTY)).isEqualTo(TWO);
    assertThat(TWO.updatedBy(written("system:77", server, "restored:x"))).isEqualTo(TWO);
    assertThat(TWO.updatedBy(written("system:77", server)).servers()).containsOnlyKeys("a");
  }

  @Test
  void serverRosterTextFormatIsStable() {
    String text = "1 77\na h1:5432\nb h2:5433\n";
    assertThat(TWO.encode()).isEqualTo(text);
    assertThat(Roster.parse(text.replace("\n", "\r\n"))).isEqualTo(TWO);
    assertThat(Roster.parse("")).isEqualTo(Roster.NONE);
    assertThat(Roster.parse("2 77\n")).isEqualTo(Roster.NONE);
  }
}
