package org.rale.raled.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.raled.postgres.PostgresCluster.Server;
import org.rale.raled.postgres.PostgresKeys.Extent;
import org.rale.request.Request;
import org.rale.request.Response;

class PostgresKeysTest {
  private static final String SYSTEM = "7711201715811396072";

  private final FakeTable table = new FakeTable();
  private int reads;

  private PostgresKeysTest put(String key, String value) throws Exception {
    table.put(key, value);
    return this;
  }

  private PostgresKeys.Found find() {
    return PostgresKeys.find((request, timeoutMs, reply) -> {
      reads++;
      Request.Read read = (Request.Read) request;
      assertThat(read.local()).isTrue();
      reply.accept(table.read(read));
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
            + " replay=67398680 paused=asked pending=work_mem lag=4 lead=on");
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
  void readsRalePgKeys() throws Exception {
    ralePg("main");
    PostgresCluster cluster = find().clusters().get(0);
    assertThat(cluster.name()).isEqualTo("main");
    assertThat(cluster.primary()).map(Server::name).hasValue("pg1");
    assertThat(cluster.servers().get(1))
        .isEqualTo(
            new Server(
                "pg2",
                "10.0.0.2:5432",
                "",
                false,
                true,
                "replay paused",
                true,
                true,
                false,
                176,
                4,
                List.of("a restart is pending for work_mem: rale-pg restart --node pg2")));

    assertThat(cluster.diagnosis().about("pg2"))
        .extracting(Problem::code)
        .containsExactly(ProblemCode.REPLAY_PAUSED);
  }

  @Test
  void readsPatroniKeys() throws Exception {
    patroni("/service/lab/");
    PostgresCluster cluster = find().clusters().get(0);
    assertThat(cluster.name()).isEqualTo("lab");
    assertThat(cluster.paused()).isTrue();
    assertThat(cluster.diagnosis().problems())
        .extracting(Problem::code)
        .containsExactly(ProblemCode.MAINTENANCE);
    assertThat(cluster.primary()).map(Server::name).hasValue("pg-2");
    assertThat(cluster.servers().get(0))
        .isEqualTo(
            new Server(
                "pg-1",
                "10.0.0.1:5432",
                "",
                false,
                true,
                "running",
                true,
                true,
                false,
                384,
                -1,
                List.of()));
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
  void unrelatedKeysAreSkippedWithFewReads() throws Exception {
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
  void incompleteSearchIsReported() throws Exception {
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
  void oversizedServerReportIsSkippedAndCounted() throws Exception {
    ralePg("main");
    put("pg/main/node/pg3", "state=replica x=" + "x".repeat(64 << 10));
    PostgresCluster cluster = find().clusters().get(0);
    assertThat(cluster.servers()).extracting(Server::name).containsExactly("pg1", "pg2");
    assertThat(cluster.leftOut()).isEqualTo(1);
  }

  @Test
  void searchStopsAtItsByteLimit() throws Exception {
    for (int cluster = 0; cluster < 50; cluster++) {
      for (int server = 0; server < 4; server++) {
        put("pg/" + cluster + "/node/" + server, "state=dead x=" + "x".repeat(60_000));
      }
    }
    PostgresKeys.Found found = find();
    assertThat(found.clusters()).hasSizeBetween(10, 20);
    assertThat(found.extent()).isEqualTo(Extent.PART);
  }

  @Test
  void ignoresServersWithInvalidNames() throws Exception {
    table.healthy().put("pg/main/node/$(id)", "state=replica").put("pg/main/server/a;b", "");
    assertThat(table.cluster().servers()).hasSize(2);
    assertThat(table.cluster().diagnosis().problems()).isEmpty();
  }

  @Test
  void malformedValuesAreTolerated() throws Exception {
    put("pg/x/system", "").put("pg/x/primary", "").put("pg/x/node/a", "=== state").put("pg//", "");
    put("/service/y/members/a", "[".repeat(60_000)).put("/service/y/status", "[1]");
    put("/service/y/members/b", "{\"state\":{},\"role\":null,\"xlog_location\":1e999}");
    put("/service/y/initialize", "\u0000").put("/service//", "");
    assertThat(find().clusters())
        .extracting(PostgresCluster::name)
        .containsExactlyInAnyOrder("x", "y");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          4.1.4  | "replication_state":"streaming"                                       | true  | 1
          4.1.4  | "timeline":1                                                          | false | 0
          3.0.4  | "timeline":1                                                          | false | 0
          10.0.0 | "timeline":1                                                          | false | 0
          4.1.4  | "replication_state":"in archive recovery"                             | false | 0
          3.0.2  | "timeline":1                                                          | true  | 1
          3.0.2  | "timeline":2                                                          | false | 0
          3.0.2  | "role":"master"                                                       | false | 0
          3.0.2  | "tags":{"nofailover":true}                                            | true  | 0
          4.1.4  | "replication_state":"streaming","tags":{"failover_priority":0}        | true  | 0
          4.1.4  | "replication_state":"streaming","tags":{"nofailover":false}           | true  | 1
          """)
  void patroniStandbyHealthAndCandidacyUseTheFieldsOfItsPatroniVersion(
      String version, String fields, boolean well, int candidates) throws Exception {
    patroni("/service/lab/");
    put(
        "/service/lab/members/pg-1",
        "{\"state\":\"running\",\"version\":\"" + version + "\"," + fields + "}");
    assertThat(table.cluster().servers().get(0).well()).isEqualTo(well);
    assertThat(table.cluster().candidates()).isEqualTo(candidates);
  }

  @Test
  void aPatroniStandbyLagsByWhatItHasNotReplayed() throws Exception {
    patroni("/service/lab/");
    put(
        "/service/lab/members/pg-1",
        "{\"state\":\"running\",\"xlog_location\":50622384,\"replay_lsn\":384}");
    assertThat(table.cluster().servers().get(0).lagBytes()).isEqualTo(50_622_000);
  }

  @Test
  void asynchronousStandbyIsNoFailoverCandidateInPatronisSynchronousMode() throws Exception {
    patroni("/service/lab/");
    put("/service/lab/sync", "{\"leader\":\"pg-2\",\"sync_standby\":null}");
    assertThat(table.cluster().candidates()).isZero();
    put("/service/lab/sync", "{}");
    assertThat(table.cluster().candidates()).isOne();
  }

  @Test
  void quorumStandbysAreFailoverCandidatesOnlyIfEnoughAreStreaming() throws Exception {
    ralePg("main");
    put("pg/main/sync", "pg1 any1(pg2) term=7");
    assertThat(table.cluster().candidates()).isOne();
    put("pg/main/sync", "pg1 any1(pg2,pg3) term=7");
    assertThat(table.cluster().candidates()).isZero();
    put("pg/main/node/pg3", "state=replica streaming=1");
    assertThat(table.cluster().candidates()).isEqualTo(2);
  }

  @Test
  void patroniHistoryEntryIsReadAsPromotionToTheNextTimeline() throws Exception {
    patroni("/service/lab/");
    put(
        "/service/lab/history",
        "[[1,9,\"x\"],7,[2,9,\"x\",\"soon\",\"pg-1\"],[3,9,\"x\",\"1970-01-01T01:00:02.5+01:00\",\"pg-2\"]]");
    assertThat(table.cluster().history())
        .extracting(
            PrimaryChange::timeline, PrimaryChange::epochMs, PrimaryChange::from, PrimaryChange::to)
        .containsExactly(
            tuple(2L, -1L, "", ""), tuple(3L, -1L, "", "pg-1"), tuple(4L, 2_500L, "pg-1", "pg-2"));
  }

  @Test
  void newestPromotionsAreFoundAfterTheHistoryWrapsAround() throws Exception {
    ralePg("main");
    for (int timeline = 1; timeline <= 104; timeline++) {
      put("pg/main/history/" + timeline % 100, "tl=" + timeline);
    }
    assertThat(table.cluster().history())
        .extracting(PrimaryChange::timeline)
        .hasSize(100)
        .startsWith(5L)
        .endsWith(104L);
  }

  @Test
  void serverWithOversizedReportIsNotListedAsMissing() throws Exception {
    table.healthy().put("pg/main/server/pg3", "");
    assertThat(table.cluster().missing()).containsExactly("pg3");
    put("pg/main/node/pg3", "x".repeat(65 << 10));
    assertThat(table.cluster().missing()).isEmpty();
  }

  @Test
  void patroniHistoryToleratesValuesOfAnyType() throws Exception {
    patroni("/service/lab/");
    put("/service/lab/history", "[[[],9],[{}],null,[1,9,0,{},[]],[2.0,9,0,null,null]]");
    assertThat(table.cluster().history())
        .extracting(PrimaryChange::timeline, PrimaryChange::epochMs, PrimaryChange::to)
        .containsExactly(tuple(2L, -1L, ""), tuple(3L, -1L, ""));
  }
}
