package org.rale.pg.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.rale.pg.config.Settings;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;

@JobTests
final class AdoptionReviewJobIT {
  @Test
  void planListsTheSubscriptionsThatTheAgentWillChange(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    Settings agent = server.host().settings();
    Database database = databaseOf(server);
    server.stop();
    assertThat(AdoptionReview.subscriptions(database, agent)).isEmpty();

    server.resume();
    String create =
        "create subscription %s connection 'host=/nonexistent' publication feed"
            + " with (connect = false, synchronous_commit = %s)";
    server.sql(create.formatted("\"Night feed\"", "off"));
    server.sql(create.formatted("safe", "on"));
    assertThat(AdoptionReview.subscriptions(database, agent))
        .singleElement()
        .asString()
        .contains("synchronous_commit = on", "add subscription:\"Night feed\" to");

    server.sql("select pg_replication_origin_advance(roname, '0/1') from pg_replication_origin");
    server.stop();
    assertThat(AdoptionReview.subscriptions(database, agent))
        .singleElement()
        .asString()
        .startsWith("each subscription");
  }

  @Test
  void planListsTheSettingsForFailoverSlots(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    Settings agent = server.host().settings();
    int version = server.host().version();
    Database database = databaseOf(server);
    server.stop();

    server.data().autoConf().set("wal_level", "replica");
    assertThat(AdoptionReview.failoverSlots(database, agent)).hasSize(version >= 19 ? 1 : 0);

    server.data().autoConf().set("wal_level", "logical");
    assertThat(AdoptionReview.failoverSlots(databaseOf(server), agent))
        .hasSize(version >= 17 ? 1 : 0)
        .allMatch(note -> note.contains("synchronized_standby_slots"));
  }

  private static Database databaseOf(TestServer server) throws Exception {
    Path data = server.data().path();
    return new Database(
        Account.SELF,
        new Installation(
            Path.of(server.host().program("postgres")).getParent(), server.host().version()),
        data,
        data,
        null,
        Superuser.of(server.host().settings(), ""));
  }
}
