package org.rale.raled.page;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.DStore;
import org.rale.dstore.Origin;
import org.rale.dstore.Outcome;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.raled.page.PostgresCluster.Server;
import org.rale.raled.page.PostgresKeys.Extent;
import org.rale.request.Request;
import org.rale.request.Response;

class PostgresKeysTest {
  private static final String SYSTEM = "7711201715811396072";

  private final DStore table = new DStore();
  private int reads;

  private PostgresKeysTest put(String key, String value) throws Exception {
    StoreCommand put = new StoreCommand.Put(Origin.NONE, Bytes.utf8(key), Bytes.utf8(value), 0);
    table.apply(table.appliedIndex() + 1, StoreCodec.encode(put));
    return this;
  }

  private PostgresKeys.Found find() {
    return PostgresKeys.find(
        (request, timeoutMs, reply) -> {
          reads++;
          Request.Read read = (Request.Read) request;
          assertThat(read.local()).isTrue();
          Outcome.NestedTxn done = (Outcome.NestedTxn) table.read(read.txn());
          reply.accept(new Response.NestedTxn(table.appliedIndex(), done.result()));
        });
  }

  private void ralePg(String cluster) throws Exception {
    put("pg/" + cluster + "/system", SYSTEM);
    put("pg/" + cluster + "/primary", "pg1 8a1 17");
    put("pg/" + cluster + "/sync", "pg1 pg2");
    put(
        "pg/" + cluster + "/node/pg1",
        "id=8a1 conn=10.0.0.1:5432 state=primary tl=3 lsn=67398856 after=- streaming=0 replay=0"
            + " paused=0 pending=0 lag=0 lead=on");
    put(
        "pg/" + cluster + "/node/pg2",
        "id=8a2 conn=10.0.0.2:5432 state=replica tl=3 lsn=67398856 after=- streaming=1"
            + " replay=67398680 paused=asked pending=work_mem lag=4 lead=on says=no~room~left");
  }

  private void patroni(String directory) throws Exception {
    put(directory + "initialize", SYSTEM);
    put(directory + "config", "{\"ttl\":30,\"pause\":true}");
    put(directory + "leader", "pg-2");
    put(directory + "status", "{\"optime\":50622384}");
    put(directory + "sync", "{\"leader\":\"pg-2\",\"sync_standby\":\"pg-1\"}");
    put(
        directory + "members/pg-1",
        "{\"conn_url\":\"postgres://10.0.0.1:5432/postgres\",\"state\":\"running\","
            + "\"role\":\"replica\",\"xlog_location\":50622000,\"timeline\":1}");
    put(
        directory + "members/pg-2",
        "{\"conn_url\":\"postgres://10.0.0.2:5432/postgres\",\"state\":\"running\","
            + "\"role\":\"master\",\"xlog_location\":50622384,\"timeline\":1}");
  }

  @Test
  void whatRalePgSaysIsUnderstood() throws Exception {
    ralePg("main");
    PostgresCluster cluster = find().clusters().get(0);
    assertThat(cluster.name()).isEqualTo("main");
    assertThat(cluster.primary()).map(Server::name).hasValue("pg1");
    assertThat(cluster.servers().get(1))
        .isEqualTo(
            new Server(
                "pg2",
                "10.0.0.2:5432",
                false,
                true,
                "replica",
                true,
                176,
                4,
                List.of(
                    "no room left",
                    "replay is paused on request: select pg_wal_replay_resume()",
                    "a restart is pending for work_mem: rale-pg restart --node pg2")));
  }

  @Test
  void whatPatroniSaysIsUnderstood() throws Exception {
    patroni("/service/lab/");
    PostgresCluster cluster = find().clusters().get(0);
    assertThat(cluster.name()).isEqualTo("lab");
    assertThat(cluster.paused()).isTrue();
    assertThat(cluster.primary()).map(Server::name).hasValue("pg-2");
    assertThat(cluster.servers().get(0))
        .isEqualTo(
            new Server("pg-1", "10.0.0.1:5432", false, true, "running", true, 384, -1, List.of()));
  }

  @Test
  void otherNamespacesAndGroupsOfPatroniAreFound() throws Exception {
    patroni("/db/a/");
    patroni("/service/citus/0/");
    assertThat(find().clusters())
        .extracting(PostgresCluster::name)
        .containsExactly("citus/0", "db/a");
  }

  @Test
  void otherKeysAreNoClustersAndCostLittle() throws Exception {
    for (int key = 0; key < 20_000; key++) {
      put("/registry/pods/" + key, "x");
    }
    put("/app/members/bob", "{\"age\":7}").put("/app/initialize", "1").put("pg/notes/last", "x");
    ralePg("main");
    PostgresKeys.Found found = find();
    assertThat(found.clusters()).extracting(PostgresCluster::name).containsExactly("main");
    assertThat(found.extent()).isEqualTo(Extent.ALL);
    assertThat(reads).isLessThanOrEqualTo(500);
  }

  @Test
  void aSearchThatDoesNotGetThroughSaysSo() throws Exception {
    for (int key = 0; key < 1_000; key++) {
      put("/registry/" + key + "/x", "x");
    }
    ralePg("main");
    assertThat(find().extent()).isEqualTo(Extent.USUAL_PLACES);
    assertThat(reads).isLessThanOrEqualTo(500);
    patroni("/db/a/");
    assertThat(find().extent()).isEqualTo(Extent.PART);
    assertThat(PostgresKeys.find((request, timeoutMs, reply) -> reply.accept(new Response.Pong())))
        .isEqualTo(new PostgresKeys.Found(List.of(), Extent.PART));
  }

  @Test
  void longValuesAreLeftOut() throws Exception {
    ralePg("main");
    put("pg/main/node/pg3", "state=replica says=" + "x".repeat(64 << 10));
    PostgresCluster cluster = find().clusters().get(0);
    assertThat(cluster.servers()).extracting(Server::name).containsExactly("pg1", "pg2");
    assertThat(cluster.leftOut()).isEqualTo(1);
  }

  @Test
  void thePageTakesOnlySoManyBytes() throws Exception {
    for (int cluster = 0; cluster < 50; cluster++) {
      for (int server = 0; server < 4; server++) {
        put("pg/" + cluster + "/node/" + server, "state=" + "x".repeat(60_000));
      }
    }
    PostgresKeys.Found found = find();
    assertThat(found.clusters()).hasSizeBetween(10, 20);
    assertThat(found.extent()).isEqualTo(Extent.PART);
  }

  @Test
  void aNameThatAShellWouldReadIsNotPartOfACommand() throws Exception {
    put("pg/main/node/$(reboot)", "state=replica pending=work_mem");
    assertThat(find().clusters().get(0).servers().get(0).notes())
        .containsExactly("a restart is pending for work_mem");
  }

  @Test
  void valuesThatNobodyExpectedAreNoFailure() throws Exception {
    put("pg/x/system", "").put("pg/x/primary", "").put("pg/x/node/a", "=== state").put("pg//", "");
    put("/service/y/members/a", "[".repeat(60_000)).put("/service/y/status", "[1]");
    put("/service/y/members/b", "{\"state\":{},\"role\":null,\"xlog_location\":1e999}");
    put("/service/y/initialize", "\u0000").put("/service//", "");
    assertThat(find().clusters())
        .extracting(PostgresCluster::name)
        .containsExactlyInAnyOrder("x", "y");
  }
}
