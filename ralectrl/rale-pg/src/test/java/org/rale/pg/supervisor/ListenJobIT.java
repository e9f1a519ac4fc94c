package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Confinement;
import org.rale.pg.rules.model.Listening;
import org.rale.pg.rules.model.Listening.Cause;
import org.rale.pg.rules.model.Listening.Gap;

/** Without root, an address can be withheld from PostgreSQL only by occupying its port there. */
@JobTests
final class ListenJobIT {
  private static final String LATE = "127.0.3.7";

  /** It is reserved for documentation, and shows that a comparison has been made. */
  private static final Gap ABSENT = new Gap("203.0.113.7", Cause.ABSENT);

  @Test
  void addressThatPostgresCouldNotBindIsFoundAndGetsOneRestart(TestCluster cluster)
      throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    TestServer standby =
        cluster.add(
            primary.installation(),
            "listen_addresses = localhost, 127.0.0.1, %s, %s".formatted(LATE, ABSENT.item()));
    standby.complete(standby.cloneOf(primary, /* keep= */ false));
    try (ServerSocket _ = occupy(standby)) {
      standby.follow(primary);
      await(standby, new Gap(LATE, Cause.TAKEN), ABSENT);
    }
    await(standby, new Gap(LATE, Cause.LATE), ABSENT);

    standby.poll(new Command.NoteRebind(List.of(LATE)));
    standby.stop();
    standby.restartAgent();
    try (ServerSocket _ = occupy(standby)) {
      standby.follow(primary);
    }
    await(standby, new Gap(LATE, Cause.STILL_LATE), ABSENT);

    standby.stop();
    Confinement drill;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      drill = Confinement.ofDrill(free.getLocalPort() - standby.address().port());
    }
    Listening ofFormerRun =
        standby.poll(new Command.Start(null, "", false, drill)).sessions().listening();
    assertThat(ofFormerRun).isEqualTo(Listening.COMPLETE);
    await(standby, ABSENT);
    assertThat(standby.host().state("restarted-for")).isEmptyFile();
  }

  private static ServerSocket occupy(TestServer server) throws Exception {
    return new ServerSocket(server.address().port(), 1, InetAddress.ofLiteral(LATE));
  }

  private static void await(TestServer server, Gap... gaps) {
    Listening wanted = new Listening(List.of(gaps), /* loopbackOnly= */ true);
    server.awaitBackground(
        "it finds " + wanted, () -> server.poll().sessions().listening().equals(wanted));
  }
}
