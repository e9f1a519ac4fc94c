package org.rale.pg.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.dstore.TxnResult;
import org.rale.pg.store.ConfigurationStore.Stored;
import org.rale.postgres.Entry;
import org.rale.postgres.SharedConfiguration;
import org.rale.ralectrl.output.Failure;
import org.rale.request.Request;
import org.rale.request.Response;

/** An administrator and the agents, who receive from the other site, write different keys. */
final class ConfigurationStoreTest {
  private static final String RECEIVED = "pg/main/received-configuration";

  private final Map<String, Entry> entries = new HashMap<>();
  private final ConfigurationStore store = new ConfigurationStore(this::answer, "main");
  private long revision;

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
    entries.put(RECEIVED, new Entry(1, "version=1 base=0 seal=0f\n" + version));
    assertThat(current()).isEqualTo("4 c");

    entries.put(RECEIVED, new Entry(2, "version=1 base=0\n" + version));
    assertThat(store.current().seal()).isEmpty();
    for (String value : List.of("", "version=1 base=0\n{", "version=2 base=0\n" + version)) {
      entries.put(RECEIVED, new Entry(3, value));
      assertThat(store.current().revision()).isZero();
    }
  }

  private Response answer(Request request) {
    if (request instanceof Request.Keys list) {
      String prefix = list.prefix().toText();
      return new Response.KeyList(
          entries.keySet().stream().filter(key -> key.startsWith(prefix)).map(Bytes::utf8).toList(),
          false,
          revision);
    }
    StoreCommand.Txn txn = (StoreCommand.Txn) ((Request.Change) request).command();
    if (txn.compares().stream().anyMatch(each -> get(each.key()).revision() != each.number())) {
      return new Response.Txn(false, revision, List.of());
    }
    List<TxnResult> results = new ArrayList<>();
    for (TxnOp step : txn.then()) {
      if (step instanceof TxnOp.Put put) {
        entries.put(put.key().toText(), new Entry(++revision, put.value().toText()));
      } else if (step instanceof TxnOp.Delete) {
        entries.remove(step.key().toText());
      }
      Entry entry = get(step.key());
      Bytes value = entry.exists() ? Bytes.utf8(entry.value()) : null;
      results.add(new TxnResult.Got(entry.revision(), 0, 0, value));
    }
    return new Response.Txn(true, revision, results);
  }

  private Entry get(Bytes key) {
    return entries.getOrDefault(key.toText(), Entry.ABSENT);
  }
}
