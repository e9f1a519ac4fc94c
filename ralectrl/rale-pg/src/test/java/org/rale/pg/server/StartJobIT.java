package org.rale.pg.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.pg.host.Runner;
import org.rale.pg.rules.Command;
import org.rale.pg.rules.Data;
import org.rale.pg.rules.Server;
import org.rale.pg.server.data.PrivateServer;
import org.rale.pg.server.session.Tools;
import org.slf4j.helpers.NOPLogger;

@JobTests
final class StartJobIT {
  @Test
  void p01CrashedPrimaryStartsOnlyAsAStandbyWhateverItsFilesSay(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    server.insert("one");
    server.kill();
    server.configure("recovery_target = immediate", "recovery_target_action = promote");
    Files.deleteIfExists(server.data().file("standby.signal"));
    Files.createFile(server.data().file("promote"));

    assertThat(server.poll(new Command.Resume("")).failure()).contains("not shut down cleanly");
    server.poll(new Command.Start(null, Command.NOBODY));

    server.await("it has replayed its WAL", () -> server.rows().equals(List.of("one")));
    assertThat(server.value("select pg_is_in_recovery()")).isEqualTo("t");
    assertThat(server.value("show recovery_target")).isEmpty();
    assertThat(server.value("show synchronous_standby_names")).isEqualTo(Command.NOBODY);
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.PRIMARY);
  }

  @Test
  void p04PromotionTakesTheReservedTimelineAndIsRecorded(TestCluster cluster) throws Exception {
    TestServer server = cluster.standbyOf(cluster.primary(Layout.PLAIN));

    server.promote(5);

    server.kill();
    server.restartAgent();
    assertThat(server.poll().data().wal().end().timeline()).isEqualTo(5);
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.PRIMARY);
  }

  @Test
  void p07WritesWithoutAnAgentAreRememberedAfterAStartAsAStandby(TestCluster cluster)
      throws Exception {
    TestServer server = cluster.standbyOf(cluster.primary(Layout.PLAIN));
    server.stop();
    Files.delete(server.data().file("standby.signal"));
    PrivateServer.tryStart(
        new Tools(server.host(), new Runner(server.host())),
        server.data().path(),
        server.data().path());

    server.poll(new Command.Start(null, ""));
    server.await("it is a standby", () -> server.poll().server() instanceof Server.Standby);
    server.stop();

    server.restartAgent();
    assertThat(server.poll().data().role()).isEqualTo(Data.Role.UNMANAGED);
  }

  @Test
  void newAgentUndoesHalfAnExchangeBeforeItLooksAtTheData(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    server.stop();
    Data before = server.poll().data();
    // What a clone of release 0.5 leaves between its two renames.
    Files.writeString(server.data().file("rale-pg.replaced"), server.data().version());
    Files.move(server.data().path(), server.disk().resolve("data.replaced"));
    Files.createDirectory(server.disk().resolve("data.new"));
    Files.createFile(server.disk().resolve("data.making"));

    try (LocalServer agent =
        LocalServer.open(
            server.host().settings(),
            TestServer.SCRIPTS,
            NOPLogger.NOP_LOGGER,
            input -> {},
            cluster::state)) {
      assertThat(agent.inheritance()).isNull();
      assertThat(server.poll().data()).isEqualTo(before);
    }
  }
}
