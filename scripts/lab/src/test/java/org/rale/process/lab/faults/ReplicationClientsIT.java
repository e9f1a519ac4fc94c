package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.Versions;
import org.rale.process.lab.WithCluster;

/** Other consumers of the primary's WAL go on after it has changed. */
@Versions(since = 17)
class ReplicationClientsIT {
  private static final List<String> EVENTS =
      List.of("switchover", "switchover", "kill", "power off", "stop");

  /**
   * The properties rale.lab.seed and rale.lab.rounds choose the sequence. Each step has a time
   * limit.
   */
  @ClusterTest
  @WithCluster(
      settings = {
        "wal_level = logical",
        "wal_keep_size = 32MB",
        "hot_standby_feedback = on",
        "wal_receiver_status_interval = 1",
        "max_wal_senders = 20",
        "unix_socket_directories = '/run/postgresql'",
        "wal_retrieve_retry_interval = 500"
      },
      limitSeconds = Integer.MAX_VALUE)
  void clientsSurviveRandomFailoversAndSwitchovers(PgCluster cluster) {
    ReplicationClient.prepareFirstSite(cluster);
    WalReceiver receiver = new WalReceiver(cluster, 202);
    List<ReplicationClient> clients =
        List.of(new Subscriber(cluster, 200), new RemoteStandby(cluster, 201, "outside"), receiver);
    clients.forEach(ReplicationClient::build);
    Random random = new Random(Long.getLong("rale.lab.seed", 1));
    List<ReplicationClient> stopped = new ArrayList<>();
    Set<ReplicationClient> named = new HashSet<>();
    int rounds = Integer.getInteger("rale.lab.rounds", EVENTS.size());
    List<String> remaining = new ArrayList<>();
    for (int round = 1; round <= rounds; round++) {
      if (remaining.isEmpty()) {
        remaining.addAll(EVENTS);
      }
      for (ReplicationClient client : clients) {
        if (!stopped.contains(client)) {
          client.awaitCopies();
          if (random.nextInt(5) == 0) {
            client.stop();
            stopped.add(client);
          }
        }
      }
      if (!stopped.isEmpty()) {
        removeWalThatNoSlotRetains(cluster);
      }
      Until.holds(
          "every agent has listed its slots",
          () ->
              cluster.store().state().members().stream()
                  .allMatch(each -> each.agent().inventory().version() > 0));
      stopped.stream().filter(ReplicationClient::isNamed).forEach(named::add);
      String event =
          changePrimary(
              cluster,
              remaining.remove(random.nextInt(remaining.size())),
              named.contains(clients.get(0)));
      say(
          cluster,
          "round %2d: %s, stopped %s, named %s"
              .formatted(round, event, names(stopped), names(named)));
      for (ReplicationClient client : List.copyOf(stopped)) {
        if (random.nextInt(3) > 0 || round == rounds) {
          client.start();
          stopped.remove(client);
        }
      }
      for (ReplicationClient client : clients) {
        if (!stopped.contains(client)) {
          requireData(client, named.remove(client));
        }
      }
    }
    requireVacuumWorks(cluster);
    receiver.requireRestorable();
    clients.forEach(each -> say(cluster, each.name + " needed " + each.repairs + " repairs"));
  }

  private static void requireData(ReplicationClient client, boolean wasNamed) {
    if (!client.catchUp()) {
      assertThat(wasNamed).as("check has announced the loss of " + client.name).isTrue();
      say(client.cluster, client.name + " was lost as announced, and begins again");
      client.rebuild();
      assertThat(client.catchUp()).isTrue();
    }
  }

  private static void removeWalThatNoSlotRetains(PgCluster cluster) {
    Server primary = cluster.primary();
    primary.writeWalSegments(4);
    String end = primary.sql("select pg_current_wal_lsn()");
    for (Server standby : cluster.standbys()) {
      standby.awaitSql("select pg_last_wal_replay_lsn() >= '" + end + "'", "t");
      standby.sql("checkpoint");
    }
  }

  private static String changePrimary(PgCluster cluster, String event, boolean force) {
    Server former = cluster.awaitHealthy();
    switch (event) {
      case "kill" -> former.killAgentAndPostgres();
      case "power off" -> former.powerOff();
      case "stop" -> former.stopAgent();
      default -> (force ? former.ralePg(event, "--force") : former.ralePg(event)).require();
    }
    cluster.awaitNewPrimary(former);
    return event + " from " + former + " to " + cluster.recover();
  }

  private static void requireVacuumWorks(PgCluster cluster) {
    Server primary = cluster.primary();
    primary.sql("create table dead as select generate_series(1, 1000)", "delete from dead");
    Until.holds(
        "VACUUM has removed the dead rows",
        () -> primary.sql("vacuum dead", "select pg_relation_size('dead')").equals("0"));
    cluster.store().awaitNoProblem(ProblemCode.SLOT_HOLDS_BACK_VACUUM);
  }

  private static List<String> names(Collection<ReplicationClient> clients) {
    return clients.stream().map(each -> each.name).sorted().toList();
  }

  private static void say(PgCluster cluster, String line) {
    cluster.note(line);
    System.out.println(line);
  }

  @ClusterTest
  @WithCluster(servers = 2, mode = "off", settings = "wal_level = logical")
  void subscriberStaysBehindStandbyInModeOffAndLosesItsSlotOnlyByForce(PgCluster cluster) {
    ReplicationClient.prepareFirstSite(cluster);
    Subscriber subscriber = new Subscriber(cluster, 200);
    subscriber.build();
    subscriber.awaitCopies();
    Server first = cluster.primary();
    Fault cut = first.link().cutFrom(cluster.standby());
    first.sql("insert into load select generate_series(-3000, -1)");
    Until.remains(
        "the subscriber lacks what the standby lacks",
        Duration.ofSeconds(1),
        () -> subscriber.sql("select count(*) from load where id < 0").equals("0"));
    first.powerOff();
    cut.heal();
    Server second = cluster.awaitNewPrimary(first);
    cluster.awaitWrites();
    assertThat(subscriber.catchUp()).as("it follows a primary that is alone").isTrue();

    subscriber.stop();
    cluster.recover();
    second.awaitProblem(ProblemCode.SLOT_LOST_AT_FAILOVER);
    String started = first.startTime();
    assertThat(second.ralePg("restart", "--all", "--switchover").requireExit(1)).contains("feed");
    assertThat(first.startTime()).isEqualTo(started);
    assertThat(second.ralePg("switchover").requireExit(1)).contains("feed", "--force");
    assertThat(second.ralePg("restart", "--all", "--switchover", "--force").require())
        .contains("feed");
    assertThat(cluster.awaitHealthy()).isSameAs(first);
  }

  @ClusterTest
  @WithCluster(
      servers = 2,
      olderMachines = "2",
      settings = {
        "wal_level = logical",
        "wal_keep_size = 256MB",
        "wal_receiver_status_interval = 1",
        "unix_socket_directories = '/run/postgresql'",
        "wal_retrieve_retry_interval = 500"
      },
      limitSeconds = 600)
  void clientsFollowBetweenAgentsOfTwoReleases(PgCluster cluster) {
    ReplicationClient.prepareFirstSite(cluster);
    Subscriber subscriber = new Subscriber(cluster, 200);
    RemoteStandby outside = new RemoteStandby(cluster, 201, "outside");
    subscriber.build();
    outside.build();
    for (String event : List.of("switchover", "switchover", "stop", "stop", "kill", "kill")) {
      Server standby = cluster.standby();
      standby.awaitSql(
          "select count(*) from pg_replication_slots where slot_name = 'outside'", "1");
      Until.holds(
          standby + " has a copy of the logical slot",
          () -> {
            subscriber.hasten();
            return standby.yields(
                "select synced and not temporary from pg_replication_slots where slot_name ="
                    + " 'feed'",
                "t");
          });
      say(cluster, changePrimary(cluster, event, /* force= */ false));
      requireData(subscriber, /* wasNamed= */ false);
      requireData(outside, /* wasNamed= */ false);
    }
  }
}
