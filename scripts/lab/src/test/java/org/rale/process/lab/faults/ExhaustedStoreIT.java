package org.rale.process.lab.faults;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.rale.pg.server.session.UnixSocketFactory;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.StandardFault;
import org.rale.process.lab.WithCluster;

/** An application has used up the store's leases, space, watches and connections (S-29). */
class ExhaustedStoreIT {
  private final List<Socket> held = new CopyOnWriteArrayList<>();
  private final ScheduledExecutorService application = Executors.newSingleThreadScheduledExecutor();

  @AfterEach
  void leave() throws IOException {
    application.close();
    for (Socket socket : held) {
      socket.close();
    }
  }

  @ClusterTest
  @WithCluster(limitSeconds = 600)
  void S_29_agentsFailOverSwitchOverAndStartWithTheirReserve(PgCluster cluster) throws Exception {
    for (Machine machine : cluster.machines()) {
      // A connection that owes a login would give way to the agents.
      machine.write(
          Machine.RALED_CONF,
          machine.read(Machine.RALED_CONF).replaceAll("(?m)^(require_auth|allow_plain) .*$", ""));
      machine.append(
          Machine.RALED_CONF, "allow_plain = true", "max_size = 4MB", "max_connections = 40");
      machine.restartRaled();
    }
    cluster.expectDisruption("the restarts of raled");
    cluster.awaitHealthy();
    Machine first = cluster.machine(1);
    assertThat(acceptedOf(first, 10_100, "LEASE GRANT 86400")).isEqualTo(10_000);
    for (int bytes = 100_000; bytes > 0; bytes /= 10) {
      int size = bytes;
      Until.holds(
          "the store is full",
          () ->
              !first
                  .askRaled("PUT pg/app/" + System.nanoTime() + " " + "v".repeat(size))
                  .startsWith("OK"));
    }
    for (Machine machine : cluster.machines()) {
      takeWatchesAndConnections(machine);
    }
    assertThat(first.ralectrl("DOCTOR").output())
        .contains("all leases", "all watches", "all connections", "max_size");

    StandardFault.SWITCHOVER.survive(cluster, Duration.ZERO);
    StandardFault.KILL_AGENT.survive(cluster, PgCluster.TTL.plusSeconds(2));
    List<Fault> crashes = cluster.servers().stream().map(Server::killAgentAndPostgres).toList();
    Until.holds(
        "the lock expires", PgCluster.FAILOVER, () -> cluster.store().state().holder().isEmpty());
    crashes.forEach(Fault::heal);
    cluster.awaitHealthy();
    leave();
  }

  private Socket connect(Machine machine) throws IOException {
    Socket socket =
        new UnixSocketFactory(machine.path(Machine.RALED_SOCKET).toString()).createSocket();
    held.add(socket);
    return socket;
  }

  private int acceptedOf(Machine machine, int count, String request) throws IOException {
    Socket socket = connect(machine);
    BufferedReader replies =
        new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
    int accepted = 0;
    for (int sent = 0; sent < count; sent += 100) {
      socket.getOutputStream().write((request + "\n").repeat(100).getBytes(UTF_8));
      for (int i = 0; i < 100; i++) {
        accepted += replies.readLine().startsWith("OK") ? 1 : 0;
      }
    }
    return accepted;
  }

  /** The control socket keeps free connections, because the laboratory asks through it. */
  private void takeWatchesAndConnections(Machine machine) throws IOException {
    for (int i = 0; i < 5; i++) {
      connect(machine)
          .getOutputStream()
          .write("WAIT never 0 600000\n".repeat(1_000).getBytes(UTF_8));
    }
    Until.holds("no connection is left", () -> !takeConnection(machine));
    // The application also takes each slot that an agent gives up.
    var _ =
        application.scheduleWithFixedDelay(
            () -> takeConnection(machine), 0, 20, TimeUnit.MILLISECONDS);
  }

  private boolean takeConnection(Machine machine) {
    return machine.inNetwork(() -> {
      Socket socket = new Socket(machine.address(), 7401);
      socket.getOutputStream().write("PING\n".getBytes(UTF_8));
      if (socket.getInputStream().read() == 'O') {
        return held.add(socket);
      }
      socket.close();
      return false;
    });
  }
}
