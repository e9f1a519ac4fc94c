package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.ProcessBuilder.Redirect;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** TLS between real nodes, and turned on while they run. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Order(1)
class TlsIT {
  @TempDir Path home;
  private Path ca;

  @BeforeEach
  void certificates() throws Exception {
    ca = Certificates.ofThreeNodes(home.resolve("ca"));
  }

  /** Sends SIGHUP and waits for the reload. */
  private static void reload(Daemon node) throws Exception {
    long before = reloads(node);
    node.signal("HUP");
    Until.holds("node " + node.id + " has reloaded", () -> reloads(node) > before);
  }

  private static long reloads(Daemon node) {
    return node.log().lines().filter(line -> line.contains(" reloaded: ")).count();
  }

  private static void awaitNone(Cluster cluster, String metric) {
    Until.holds(
        metric + " is 0 everywhere",
        () -> {
          for (Daemon node : cluster.nodes) {
            if (!node.status().get(metric).equals("0")) {
              return false;
            }
          }
          return true;
        });
  }

  @Test
  @Tag("release")
  void rollingSwitchToTlsAndCertificateRenewalCauseNoElectionOrFailedWrite() throws Exception {
    try (Cluster cluster = Cluster.of(home)) {
      cluster.nodes.forEach(Daemon::overSocket);
      cluster.form().whole();
      Ledger ledger = new Ledger();
      List<Writer> writers = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        writers.add(new Writer(i, List.of(cluster.nodes.get(i)), ledger).start());
      }
      Elections before = Elections.of(cluster);

      for (Daemon node : cluster.nodes) {
        reload(node.tls(ca).set("allow_plain", "true"));
      }
      awaitNone(cluster, "links_unprotected");
      for (Daemon node : cluster.nodes) {
        reload(node.set("allow_plain", "false"));
      }
      awaitNone(cluster, "links_unprotected");
      cluster.whole();
      // Renew the certificates, which each node must load by itself.
      Certificates.run("renew", ca.toString());
      for (Daemon node : cluster.nodes) {
        Until.holds(
            "it has read them without a signal",
            () -> node.log().contains("read new certificates: CN=node" + node.id));
      }
      cluster.whole();

      writers.forEach(Writer::stop);
      assertThat(Elections.of(cluster).since(before)).matches(Elections::none);
      try (Client client = cluster.leader().connect()) {
        assertThat(ledger.check(client)).isPositive();
      }
      assertThat(ledger.faults()).isEmpty();
      assertThat(ledger.counts()).endsWith(", 0 unknown, 0 refused");
    }
  }

  @Test
  @Tag("release")
  void stalledHandshakesTimeOutWithoutBlockingOtherClients() throws Exception {
    try (Daemon node = new Daemon(home, 1).tls(ca).set("max_connections", "50").start()) {
      List<Socket> slow = new ArrayList<>();
      for (int i = 0; i < 45; i++) {
        Socket socket = new Socket("127.0.0.1", node.dstorePort);
        socket.setSoTimeout((int) Until.PATIENCE.toMillis());
        // Only the beginning of a record of 16,384 bytes.
        socket.getOutputStream().write(new byte[] {0x16, 3, 1, 0x40, 0, 1});
        slow.add(socket);
      }
      assertThat(node.ask("PING")).isEqualTo("OK: PONG");
      for (Socket socket : slow) {
        assertThat(socket.getInputStream().readAllBytes()).hasSizeLessThan(100);
        socket.close();
      }
      Until.holds("no place is taken any more", () -> node.says("clients_plain", "0"));
    }
  }

  @Test
  void clientCertificateFromAnotherCaIsRejectedWithTheReason() throws Exception {
    Path other = Certificates.ofThreeNodes(home.resolve("other"));
    try (Daemon node = new Daemon(home, 1).tls(ca).start()) {
      Cli.Ended ended =
          Cli.run(
              "PING",
              "--timeout=60",
              "--server=127.0.0.1:" + node.dstorePort,
              "--tls-ca-file=" + ca.resolve("ca.crt"),
              "--tls-cert-file=" + other.resolve("node1.crt"),
              "--tls-key-file=" + other.resolve("node1.key"));
      assertThat(ended.err()).contains("the server rejected the client certificate");
      Until.holds("the log says why", () -> node.log().contains("was issued by a CA that"));
    }
  }

  @Test
  void logExplainsHandshakeFailureOfOpensslClientThatDistrustsTheCa() throws Exception {
    Path other = Certificates.ofThreeNodes(home.resolve("other"));
    try (Daemon node = new Daemon(home, 1).tls(ca).start()) {
      Process openssl =
          new ProcessBuilder(
                  "openssl",
                  "s_client",
                  "-verify_return_error",
                  "-CAfile=" + other.resolve("ca.crt"),
                  "-connect=127.0.0.1:" + node.dstorePort)
              .redirectErrorStream(true)
              .redirectOutput(Redirect.DISCARD)
              .start();
      assertThat(openssl.waitFor()).isNotZero();
      Until.holds("the log tells of it", () -> node.log().contains(" has failed: "));
      assertThat(node.log()).containsAnyOf("it trusts the authority", "(unknown_ca)");
    }
  }

  @Test
  void metricsListTheCertificatesThatClientsPresented() throws Exception {
    try (Daemon node = new Daemon(home, 1).http().secure(ca).set("require_auth", "false").start()) {
      node.status();
      var metrics =
          (HttpsURLConnection)
              URI.create("https://" + node.httpAddress() + "/metrics").toURL().openConnection();
      metrics.setSSLSocketFactory(Certificates.sockets(ca, "node2"));
      assertThat(
              new String(metrics.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                  .lines()
                  .filter(line -> line.startsWith("rale_certificate_used_")))
          .hasSize(2)
          .anyMatch(line -> line.contains("CN=node1"))
          .anyMatch(line -> line.contains("CN=node2"));
    }
  }

  /** Each node has an address of its own, which is no member's between its REMOVE and its ADD. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("release")
  void aNodeWithoutItsDiskRejoinsOverTls(boolean withSecret) throws Exception {
    List<Host> hosts =
        Stream.of("127.0.0.2", "127.0.0.3", "127.0.0.4")
            .map(ip -> new Host(ip, Host.LOOPBACK.entry()))
            .toList();
    try (Cluster cluster = Cluster.of(home, hosts)) {
      cluster.secure(home.resolve("own"));
      for (Daemon node : cluster.nodes) {
        node.overSocket();
        if (!withSecret) {
          node.set("shared_secret_file", "\"\"");
        }
      }
      cluster.form().whole();
      Daemon node = cluster.follower();
      node.kill9();
      Files.delete(node.clusterDb());
      String others =
          cluster.nodes.stream()
              .filter(other -> other != node)
              .map(other -> other.host.ip() + ":" + other.dstorePort)
              .collect(Collectors.joining(","));
      node.launch("--rejoin", "--server", others).awaitReady();
      Until.holds(
          "it is a member again", () -> node.log().contains("voting member again: rejoined"));
      cluster.whole();
    }
  }
}
