package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Introducing and rotating a cluster's shared secret, and refusing nodes without it. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SecretIT {
  private static final String FIRST = "the first secret of this cluster";
  private static final String SECOND = "the next secret of this cluster";
  private static final String REFUSAL = "its shared_secret is not this node's";
  private static final int WRITERS = 4;

  @TempDir Path home;

  private interface Change {
    void make(Daemon node) throws Exception;
  }

  /** Reconfigures the nodes in turn, and waits until all have caught up. */
  private static void round(Cluster cluster, Change change) throws Exception {
    for (Daemon node : cluster.nodes) {
      int reloads = reloads(node);
      change.make(node);
      node.signal("HUP");
      Until.holds("node " + node.id + " has read it", () -> reloads(node) > reloads);
      Until.holds("all are heard", () -> cluster.leader().says("voters_online", "3"));
    }
    for (Daemon node : cluster.nodes) {
      Until.holds(
          "the links of node " + node.id + " are as they should be",
          () ->
              metric(node, "rale_links_unprotected") == 0
                  && metric(node, "rale_links_former_secret") == 0);
    }
  }

  private static int reloads(Daemon node) {
    return node.log().split("reloaded: ", -1).length;
  }

  private static double metric(Daemon node, String name) throws Exception {
    URI address = URI.create("http://" + node.httpAddress() + "/metrics");
    try (InputStream in = address.toURL().openStream()) {
      String metrics = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      int at = metrics.indexOf("\n" + name + " ");
      return Double.parseDouble(metrics.substring(at + name.length() + 2).split("\n", 2)[0]);
    }
  }

  @Test
  @Tag("release")
  void secretIsIntroducedAndRotatedWhileClientsWrite() throws Exception {
    try (Cluster cluster = Cluster.of(home)) {
      for (Daemon node : cluster.nodes) {
        // Longer than any pause of a busy machine, so that an election indicates a bug.
        node.http().set("election_timeout_min", "3000").set("election_timeout_max", "6000");
      }
      cluster.form().whole();
      String term = cluster.leader().status().get("term");
      Ledger ledger = new Ledger();
      List<Writer> writers = new ArrayList<>();
      for (int number = 0; number < WRITERS; number++) {
        Writer writer = new Writer(number, cluster.nodes, ledger).start();
        writers.add(writer);
      }
      try {
        round(
            cluster,
            node -> {
              node.secrets(FIRST);
              node.set("allow_plain", "true");
            });
        round(cluster, node -> node.set("allow_plain", "false"));
        round(cluster, node -> node.secrets(SECOND, FIRST));
        round(cluster, node -> node.secrets(SECOND));
      } finally {
        writers.forEach(Writer::stop);
      }
      assertThat(cluster.leader().status()).containsEntry("term", term);
      try (Client client = cluster.follower().connect()) {
        assertThat(ledger.check(client)).isPositive();
      }
      assertThat(ledger.faults()).isEmpty();
      for (Daemon node : cluster.nodes) {
        assertThat(node.log()).doesNotContain(FIRST, SECOND);
      }
    }
  }

  @Test
  void unauthenticatedDatagramIsCountedAsRejected() throws Exception {
    try (Daemon node = new Daemon(home, 1);
        DatagramSocket stranger = new DatagramSocket()) {
      node.secrets(FIRST);
      node.http().start();
      assertThat(metric(node, "rale_datagrams_rejected_total")).isZero();
      stranger.send(
          new DatagramPacket(new byte[99], 99, InetAddress.getLoopbackAddress(), node.ralePort));
      Until.holds("it is counted", () -> metric(node, "rale_datagrams_rejected_total") == 1);
    }
  }

  /** Both logs name the peer, the reason and the setting. */
  @Test
  void nodeWithWrongSecretIsRefusedUntilItIsCorrected() throws Exception {
    try (Cluster cluster = Cluster.of(home)) {
      for (Daemon node : cluster.nodes) {
        node.secrets(FIRST);
      }
      cluster.form().whole();
      Daemon stranger = cluster.follower();
      stranger.signal("TERM");
      assertThat(stranger.exitCode()).isZero();
      stranger.secrets(SECOND);
      stranger.start();
      Daemon leader =
          cluster.nodes.stream().filter(node -> node != stranger).findFirst().orElseThrow();
      Until.holds(
          "both logs say why",
          () ->
              stranger.log().contains("no link to node " + leader.id + ": " + REFUSAL)
                  && leader.log().contains("to dstore_port has failed: " + REFUSAL));
      assertThat(stranger.status()).containsEntry("voters_online", "1");

      stranger.secrets(FIRST);
      stranger.signal("HUP");
      cluster.whole();
      for (Daemon node : cluster.nodes) {
        assertThat(node.log()).doesNotContain(FIRST, SECOND);
      }
    }
  }
}
