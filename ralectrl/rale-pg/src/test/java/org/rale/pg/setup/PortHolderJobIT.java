package org.rale.pg.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.client.output.Failure;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;
import org.rale.request.NodeInfo;

/** Another database has the port of the one that --adopt names. */
@JobTests
final class PortHolderJobIT {
  @Test
  void givesWayIfItIsStoppedWithoutTablesAndIsNeverProposed(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    Path data = server.data().path();
    Database holder =
        new Database(
            Account.SELF,
            new Installation(
                Path.of(server.host().program("postgres")).getParent(), server.host().version()),
            data,
            data,
            null);
    Path named = cluster.shared("rescued");
    DraftSettings draft =
        new DraftSettings(
            cluster.shared("etc").resolve("pg.conf"),
            Map.of("--adopt", named.toString()),
            Map.of(),
            new NodeInfo(1, "a", "127.0.0.1", 7400, 7401, "leader", true, 1, false),
            Account.SELF);
    server.stop();
    assertThat(holder.mayHaveData()).isTrue();

    assertThatThrownBy(() -> LocalDatabases.requireUnused(holder, draft))
        .isInstanceOfSatisfying(
            Failure.class,
            e ->
                assertThat(e.hint())
                    .startsWith("To adopt " + named + ", repeat this command with --ignore-local")
                    .doesNotContain(data.toString(), "--replace"));

    server.resume();
    server.sql("drop schema public cascade");
    server.sql("checkpoint");
    assertThat(holder.isStoppedWithoutTables()).isFalse();
    assertThat(holder.mayHaveData()).isTrue();
    server.kill();
    assertThat(holder.isEmpty()).isFalse();
    assertThat(holder.mayHaveData()).isFalse();
    LocalDatabases.requireUnused(holder, draft);
  }
}
