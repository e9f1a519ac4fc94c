package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.BooleanSupplier;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/**
 * Runs the commands of start/PLAIN_STANDBYS.md, apart from those for systemd. With failover =
 * lease, a primary outlives a cut for a while.
 */
@WithCluster(
    failover = "lease",
    settings = {"unix_socket_directories = '/run/postgresql'", "wal_retrieve_retry_interval = 500"},
    limitSeconds = 600)
class SecondSiteIT {
  private static final String PROMOTE = "Promote and adopt";

  @ClusterTest
  void secondSiteFollowsAFailoverAndBecomesAClusterWhenTheFirstIsLost(PgCluster cluster) {
    ReplicationClient.prepareFirstSite(cluster);
    RemoteStandby chosen = new RemoteStandby(cluster, 200, "far1");
    RemoteStandby other = new RemoteStandby(cluster, 201, "far2");
    WalReceiver receiver = new WalReceiver(cluster, 202);
    List<ReplicationClient> clients = List.of(chosen, other, receiver);
    clients.forEach(ReplicationClient::build);
    clients.forEach(ReplicationClient::awaitCopies);
    other.stop();
    failOverBehind(cluster, chosen, receiver);
    other.start();
    assertThat(clients).allMatch(ReplicationClient::catchUp);
    assertThat(clients).map(each -> each.repairs).containsExactly(1, 0, 1);
    receiver.requireRestorable();

    other.stop();
    cluster.awaitWrites();
    BooleanSupplier complete = chosen.sameRows();
    BooleanSupplier otherComplete = other.sameRows();
    assertThat(chosen.catchUp()).isTrue();
    cluster.machines().forEach(Machine::powerOff);
    other.start();
    formStore(chosen.machine, other.machine, receiver.machine);
    promote(List.of(chosen, other));
    assertThat(complete.getAsBoolean()).isTrue();
    chosen.sql("create table after_the_loss as select 1");
    other.machine.shell("rale-pg --config " + Server.AGENT_CONF + " switchover");
    assertThat(otherComplete.getAsBoolean()).isTrue();
    assertThat(other.sql("delete from after_the_loss returning *")).isEqualTo("1");
    clients.forEach(each -> each.machine.powerOff());
  }

  @ClusterTest
  void plannedMoveLosesNoRowAndNoSharedSetting(PgCluster cluster) {
    Server source = cluster.primary();
    source
        .ralePg("config", "set", "work_mem=7MB", "--yes", "--raled-config", Machine.RALED_CONF)
        .require();
    ReplicationClient.prepareFirstSite(cluster);
    RemoteStandby target = new RemoteStandby(cluster, 200, "far1");
    target.build();
    formStore(target.machine);
    assertThat(target.catchUp()).isTrue();
    cluster.standbys().forEach(Server::stopAgent);
    source.stopAgent();

    String section = "Stop the source";
    String control =
        source.shell(
            target
                .runbook
                .with("data", Server.DATA)
                .commands(section, "the stopped primary, as postgres"));
    assertThat(control).contains("shut down\n");
    String arrived =
        target
            .runbook
            .with("lsn", control.substring(control.lastIndexOf(' ') + 1))
            .commands(section, "the chosen standby, as postgres");
    Until.holds("all WAL has arrived", () -> target.machine.shell(arrived).equals("t"));
    promote(List.of(target));

    assertThat(target.sql("select id from load").lines().map(Long::valueOf))
        .containsAll(cluster.load().commits().stream().map(commit -> commit.id()).toList());
    target.sql("insert into load values (0)");
    target.machine.shell("rale-pg --config " + Server.AGENT_CONF + " reload");
    assertThat(target.sql("show work_mem")).isEqualTo("7MB");
    target.machine.powerOff();
  }

  /** The clients receive whole segments that no standby has. */
  private static void failOverBehind(
      PgCluster cluster, RemoteStandby standby, WalReceiver receiver) {
    Server former = cluster.awaitHealthy();
    cluster.machines().stream()
        .filter(each -> each != former)
        .forEach(each -> former.link().cutFrom(each));
    former.writeWalSegments(1);
    String beyond = former.sql("select pg_logical_emit_message(false, 'lab', '')");
    former.writeWalSegments(1);
    former.awaitSql(
        "select count(*) from pg_stat_replication where application_name in ('%s', '%s') and coalesce(replay_lsn, flush_lsn) >= '%s'"
            .formatted(standby.name, receiver.name, beyond),
        "2");
    former.powerOff();
    cluster.awaitNewPrimary(former);
    cluster.recover();
  }

  private static void formStore(Machine first, Machine... others) {
    first.ralectrl("--timeout=120", "INIT", "--address", first.address()).require();
    for (Machine other : others) {
      String token = first.shell("ralectrl --config " + Machine.RALED_CONF + " TOKEN 2>/dev/null");
      other.ralectrl("--timeout=120", "JOIN", token, "--address", other.address()).require();
    }
  }

  /** Promotes the first, and adopts all with the laboratory's directories. */
  private static void promote(List<RemoteStandby> servers) {
    servers.forEach(
        each -> each.machine.shell(each.runbook.commands(PROMOTE, "each standby, as postgres")));
    RemoteStandby chosen = servers.get(0);
    chosen.machine.shell(chosen.runbook.commands(PROMOTE, "the chosen standby, as postgres"));
    for (RemoteStandby server : servers) {
      server.machine.shell(
          server.runbook.commands(PROMOTE, "the chosen standby and then on the others")
              + " --config %s --raled-config %s --directory %s --bin-directory %s"
                  .formatted(
                      Server.AGENT_CONF,
                      Machine.RALED_CONF,
                      Server.VOLUME,
                      server.cluster.spec().postgresql()));
    }
  }
}
