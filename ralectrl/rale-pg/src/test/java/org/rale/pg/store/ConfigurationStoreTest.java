package org.rale.pg.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.StoredValue;
import org.rale.client.output.Failure;
import org.rale.pg.store.ConfigurationStore.Stored;

/** An administrator and the agents, who receive from the other site, write different keys. */
final class ConfigurationStoreTest {
  private static final String RECEIVED = "pg/main/received-configuration";

  private final MemoryStore raled = new MemoryStore();
  private final ConfigurationStore store = new ConfigurationStore(raled::answer, "main");

  private static SharedConfiguration after(Stored base, String value) {
    long number = base.nextNumber();
    return new SharedConfiguration(number, 100 + number, "", Map.of("a.b", value), List.of());
  }

  private void commit(String value) throws Failure {
    Stored base = store.current();
    assertThat(store.propose(base, after(base, value), 0)).isTrue();
    assertThat(store.commit(base, store.proposal())).isTrue();
  }

  private void receive(String value) throws Failure {
    Stored base = store.current();
    assertThat(store.receive(base, after(base, value), "ab")).isTrue();
  }

  private String current() throws Failure {
    SharedConfiguration version = store.current().version();
    return version.number() + " " + version.settings().get("a.b");
  }

  @Test
  void laterVersionIsCurrentWhoeverHasStoredIt() throws Failure {
    commit("own");
    receive("theirs");
    assertThat(current()).isEqualTo("2 theirs");
    assertThat(store.current().seal()).isEqualTo("ab");
    assertThat(store.committed().version().number()).isEqualTo(1);

    commit("changed");
    assertThat(current()).isEqualTo("3 changed");
    assertThat(store.current().seal()).isNull();
    assertThat(store.history()).extracting(SharedConfiguration::number).containsExactly(1L, 2L, 3L);
  }

  @Test
  void neitherASlowAgentNorASlowCommandReplacesWhatItHasNotSeen() throws Failure {
    Stored stale = store.current();
    receive("new");

    assertThat(store.receive(stale, after(stale, "old"), "ab")).isFalse();
    assertThat(store.propose(stale, after(stale, "old"), 0)).isFalse();
    Stored beforeCommit = store.current();
    commit("own");
    store.receive(beforeCommit, after(beforeCommit, "late"), "ab");
    assertThat(current()).isEqualTo("2 own");
  }

  @Test
  void numbersKeepRisingIfVersionsArriveDuringATest() throws Failure {
    Stored base = store.current();
    store.propose(base, after(base, "own"), 0);
    receive("first");
    receive("second");
    store.commit(base, store.proposal());

    assertThat(store.current().nextNumber()).isEqualTo(3);
  }

  @Test
  void keyOfVersion1IsReadButNeverAsAnAdministratorsOrIfDamaged() throws Failure {
    String version =
        "{\"version\":1,\"number\":4,\"at\":1,\"author\":\"\",\"settings\":{\"a.b\":\"c\"},\"rules\":[]}";
    raled.entries.put(RECEIVED, new StoredValue(1, "version=1 base=0 seal=0f\n" + version));
    assertThat(current()).isEqualTo("4 c");

    raled.entries.put(RECEIVED, new StoredValue(2, "version=1 base=0\n" + version));
    assertThat(store.current().seal()).isEmpty();
    for (String value : List.of("", "version=1 base=0\n{", "version=2 base=0\n" + version)) {
      raled.entries.put(RECEIVED, new StoredValue(3, value));
      assertThat(store.current().revision()).isZero();
    }
  }
}
