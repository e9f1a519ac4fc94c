package org.rale.process.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.rale.process.Certificates;
import org.rale.process.Cluster;
import org.rale.process.Daemon;

/** RALE, with launcher and configuration as shipped. */
final class Rale implements Contender {
  private final Path home;
  private final Cluster cluster;
  private final boolean etcdProtocol;
  private final boolean secured;

  /**
   * @param etcdProtocol whether its clients speak that instead of RALE's own
   * @param secured whether it has TLS and a shared secret
   */
  Rale(Path home, boolean etcdProtocol, boolean secured) throws IOException {
    this.home = Files.createDirectories(home);
    this.cluster = Cluster.of(home);
    this.etcdProtocol = etcdProtocol;
    this.secured = secured;
  }

  @Override
  public String key() {
    return secured ? "rale_tls" : "rale";
  }

  @Override
  public String label() {
    return secured ? "RALE with TLS" : "RALE";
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
    Daemon leader = cluster.leader();
    return etcdProtocol ? leader.httpAddress() : "127.0.0.1:" + leader.dstorePort;
  }

  @Override
  public String authority() {
    return secured ? home.resolve("ca/ca.crt").toString() : "";
  }

  @Override
  public List<ProcessHandle> nodes() {
    return cluster.nodes.stream().map(node -> node.process().toHandle()).toList();
  }
}
