package org.rale.process.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.rale.process.Certificates;
import org.rale.process.Checkout;
import org.rale.process.Cluster;
import org.rale.process.Daemon;
import org.rale.process.Host;

/** RALE, with launcher and configuration as shipped. */
final class RaleCluster implements Contender {
  private final String key;
  private final String label;
  private final Path home;
  private final Cluster cluster;
  private final boolean etcdProtocol;
  private final boolean secured;

  /**
   * This checkout.
   *
   * @param etcdProtocol whether its clients use etcd's protocol instead of RALE's own
   * @param secured whether it has TLS and a shared secret
   */
  static RaleCluster own(Path home, boolean etcdProtocol, boolean secured) throws IOException {
    return secured
        ? new RaleCluster("rale_tls", "RALE with TLS", home, Host.LOOPBACK, etcdProtocol, true)
        : new RaleCluster("rale", "RALE", home, Host.LOOPBACK, etcdProtocol, false);
  }

  /**
   * Another checkout, or an installation. Its launcher replaces the first word of each node's
   * command.
   */
  static RaleCluster other(Path root, Path home, boolean etcdProtocol) throws IOException {
    String launcher = program(root, "raled").toString();
    Host host =
        new Host(Host.LOOPBACK.ip(), List.of("sh", "-c", "shift; exec \"$0\" \"$@\"", launcher));
    return new RaleCluster(root.toString(), root.toString(), home, host, etcdProtocol, false);
  }

  private RaleCluster(
      String key, String label, Path home, Host host, boolean etcdProtocol, boolean secured)
      throws IOException {
    this.key = key;
    this.label = label;
    this.home = Files.createDirectories(home);
    this.cluster = Cluster.of(home, Collections.nCopies(NODES, host));
    this.etcdProtocol = etcdProtocol;
    this.secured = secured;
  }

  @Override
  public String key() {
    return key;
  }

  @Override
  public String label() {
    return label;
  }

  @Override
  public String protocol() {
    return etcdProtocol ? "etcd" : "rale";
  }

  @Override
  public void start() throws IOException, InterruptedException {
    String secret = home.resolve("secret").toString();
    if (secured) {
      Certificates.ofThreeNodes(home.resolve("ca"));
      Certificates.run("secret", secret);
    }
    for (Daemon node : cluster.nodes) {
      node.asShipped();
      if (secured) {
        node.tls(home.resolve("ca")).set("shared_secret_file", secret);
      }
      if (etcdProtocol) {
        node.http();
      }
    }
    cluster.form().whole();
  }

  @Override
  public String address() {
    return etcdProtocol ? cluster.leader().httpAddress() : lineAddress();
  }

  /** The leader's host and port for the text and JSON protocols. */
  String lineAddress() {
    return "127.0.0.1:" + cluster.leader().dstorePort;
  }

  @Override
  public String authority() {
    return secured ? home.resolve("ca/ca.crt").toString() : "";
  }

  Cluster cluster() {
    return cluster;
  }

  /** The command line that belongs to it. */
  Path ralectrl() {
    Path root = key.startsWith("/") ? Path.of(key) : Checkout.ROOT;
    return program(root, "ralectrl");
  }

  private static Path program(Path root, String name) {
    Path installed = root.resolve("bin").resolve(name);
    return Files.exists(installed) ? installed : root.resolve("scripts").resolve(name);
  }

  @Override
  public List<ProcessHandle> nodes() {
    return cluster.nodes.stream().map(node -> node.process().toHandle()).toList();
  }
}
