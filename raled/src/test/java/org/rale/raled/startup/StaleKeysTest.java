package org.rale.raled.startup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.clusterdb.NewCluster;
import org.rale.dstore.DStore;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Membership;
import org.rale.wire.Identity;

/** What a restore does to the keys of Patroni and rale-pg. */
class StaleKeysTest {
  private static final List<String> OTHERS =
      List.of("members/pg1", "members/leader", "history", "status", "failsafe", "leader2");

  private final DStore table = new DStore();

  private void put(String key, String value) throws MalformedException {
    table.apply(
        table.appliedIndex() + 1,
        StoreCodec.encode(new StoreCommand.Put(Origin.NONE, Bytes.utf8(key), Bytes.utf8(value))));
  }

  private void patroni(String prefix) throws MalformedException {
    put(prefix + "initialize", "7301234567890123456");
    put(prefix + "config", "{\"ttl\":30}\n");
    put(prefix + "leader", "pg1");
  }

  private StaleKeys.Marked restore() {
    StaleKeys.Marked marked =
        StaleKeys.mark(
            new NewCluster.Source(
                new Identity(1, 1, 1), table.appliedIndex(), 1, 1, Membership.NONE, table),
            "a");
    assertThat(marked.source().index()).isEqualTo(table.appliedIndex());
    return marked;
  }

  private List<String> keys() {
    return table.keys(Bytes.EMPTY, Integer.MAX_VALUE).stream().map(Bytes::toText).toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"/service/demo/", "/demo/", "/a/b/c/d/citus/1/", "/service/zürich 1/"})
  void onlyLeaderSyncAndFailoverAreDeleted(String prefix) throws Exception {
    patroni(prefix);
    for (String name : Stream.concat(Stream.of("sync", "failover"), OTHERS.stream()).toList()) {
      put(prefix + name, "{}");
    }
    assertThat(restore().notes())
        .singleElement()
        .asString()
        .contains("%1$sleader, %1$ssync, %1$sfailover".formatted(prefix));
    assertThat(keys())
        .containsExactlyInAnyOrderElementsOf(
            Stream.concat(Stream.of("initialize", "config"), OTHERS.stream())
                .map(name -> prefix + name)
                .toList());
  }

  @ParameterizedTest
  @CsvSource({
    "/app/initialize, yes, /app/config, {}",
    "/app/initialize, '', /app/config, {}",
    "/app/initialize, 1, /app/config, a=${b}",
    "/app/initialize, 1, /app/config, {a} b",
    "/app/initialize, 1, /app/other, {}",
    "/app/other, 1, /app/config, {}",
    "/app/reinitialize, 1, /app/config, {}",
    "/app/a/initialize, 1, /app/a/config, {}",
    "/initialize, 1, /config, {}"
  })
  void leaderOfAnotherProgramStays(String one, String first, String other, String second)
      throws Exception {
    put(one, first);
    put(other, second);
    put("/app/leader", "me");
    assertThat(restore().notes()).isEmpty();
    assertThat(keys()).containsExactlyInAnyOrder(one, other, "/app/leader");
  }

  @Test
  void everyClusterAmongManyKeysIsFoundAndTheFirstAreNamed() throws Exception {
    for (int i = 1_000; i < 2_000; i++) {
      patroni("/service/\n" + i + "/");
    }
    List<String> notes = restore().notes();
    assertThat(keys()).hasSize(2_000).noneMatch(key -> key.endsWith("leader"));
    assertThat(notes).hasSize(21);
    assertThat(notes.getFirst()).endsWith(": /service/?1000/leader");
    assertThat(notes.getLast()).contains("980 more");
  }

  @Test
  void clusterAtTheRootIsFoundAndOneWithoutLocksIsNotNamed() throws Exception {
    patroni("/");
    put("/idle/initialize", "1");
    put("/idle/config", "{}");
    assertThat(restore().notes()).singleElement().asString().endsWith(": /leader");
    assertThat(keys()).doesNotContain("/leader");
  }

  @Test
  void twentyClustersAreAllNamed() throws Exception {
    for (int i = 0; i < 20; i++) {
      patroni("/service/" + i + "/");
    }
    assertThat(restore().notes()).hasSize(20).allMatch(note -> note.endsWith("/leader"));
  }

  @ParameterizedTest
  @ValueSource(ints = {997, 998, 999})
  void clusterAtTheEndOfAPageIsFoundOnce(int earlierKeys) throws Exception {
    for (int i = 0; i < earlierKeys; i++) {
      put("/a" + i, "");
    }
    patroni("/service/demo/");
    assertThat(restore().notes()).singleElement().asString().endsWith(": /service/demo/leader");
  }

  @Test
  void agentsLearnWhichRestoreItWasAndOtherDirectoriesKeepTheirOrder() throws Exception {
    put("pg/main/system", "1");
    put("pg/own/system2", "1");
    put("pg-config/own/order", "mine");
    restore();
    assertThat(table.get(Bytes.utf8("pg/main/restored")).value()).isEqualTo(Bytes.utf8("a"));
    assertThat(keys())
        .filteredOn(key -> key.contains("/own/"))
        .containsExactly("pg-config/own/order", "pg/own/system2");
  }
}
