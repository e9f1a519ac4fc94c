package org.rale.process;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The nodes of one cluster; three by default. */
public final class Cluster implements AutoCloseable {
  public final List<Daemon> nodes;

  private Cluster(List<Daemon> nodes) {
    this.nodes = nodes;
  }

  /** Three nodes that are not running and in no cluster. */
  public static Cluster of(Path home) throws IOException {
    return of(home, Collections.nCopies(3, Host.LOOPBACK));
  }

  /** A node on each host, with ids from 1 on; not running and in no cluster. */
  public static Cluster of(Path home, List<Host> hosts) throws IOException {
    List<Daemon> nodes = new ArrayList<>();
    for (Host host : hosts) {
      nodes.add(new Daemon(home, nodes.size() + 1, host));
    }
    return new Cluster(nodes);
  }

  /** A cluster that node 1 founded and the others were added to. */
  public static Cluster formed(Path home) throws IOException {
    return of(home).form();
  }

  /** See {@link Daemon#shortTimeouts}. */
  public Cluster shortTimeouts() throws IOException {
    for (Daemon node : nodes) {
      node.shortTimeouts();
    }
    return this;
  }

  /** From their next start on, all have TLS, a shared secret and logins. */
  public void secure(Path files) throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of("new", files.toString()));
    nodes.forEach(node -> words.add("node" + node.id + "=" + node.host.ip()));
    Certificates.run(words.toArray(String[]::new));
    for (Daemon node : nodes) {
      node.secure(files);
    }
  }

  /** Starts all, lets node 1 found a cluster, and adds the others. */
  public Cluster form() throws IOException {
    startAll();
    for (Daemon node : nodes) {
      add(node);
    }
    return this;
  }

  /**
   * Retries until it succeeds, because a busy machine may lose its leader or be slow to connect.
   */
  private void add(Daemon node) {
    Until.holds(
        "ADD of node " + node.id,
        () -> {
          String reply = node(1).ask(node.addRequest(Until.PATIENCE));
          if (!reply.startsWith("{\"status\":\"ok\",")) {
            throw new IOException(reply);
          }
          return true;
        });
  }

  public Daemon node(int id) {
    return nodes.get(id - 1);
  }

  /** Starts those that do not run, all at once. */
  public void startAll() throws IOException {
    List<Daemon> down = nodes.stream().filter(node -> !node.isRunning()).toList();
    for (Daemon node : down) {
      node.launch();
    }
    for (Daemon node : down) {
      node.awaitReady();
    }
  }

  private Stream<Daemon> running() {
    return nodes.stream().filter(Daemon::isRunning);
  }

  /** The node that leads, once all members that run agree on it. */
  public Daemon leader() {
    Daemon[] leader = new Daemon[1];
    Until.holds(
        "one leader, known to all that run",
        () -> {
          List<String> ids = new ArrayList<>();
          for (Daemon node : running().toList()) {
            Map<String, String> status = node.status();
            if (!status.get("cluster_size").equals("0")) {
              ids.add(status.get("leader_id"));
            }
          }
          if (ids.isEmpty() || ids.stream().distinct().count() != 1 || ids.get(0).equals("-1")) {
            return false;
          }
          leader[0] = node(Integer.parseInt(ids.get(0)));
          return leader[0].isRunning() && leader[0].says("role", "leader");
        });
    return leader[0];
  }

  /** A running node that does not lead. */
  public Daemon follower() {
    Daemon leader = leader();
    return running().filter(node -> node != leader).findFirst().orElseThrow();
  }

  /** Starts any stopped nodes, and waits until all are voters in contact with the leader. */
  public Cluster whole() throws IOException {
    startAll();
    String all = "" + nodes.size();
    Until.holds(
        all + " voters online",
        () -> {
          Daemon leader = leader();
          return leader.says("voters", all) && leader.says("voters_online", all);
        });
    return this;
  }

  /** Writes, and waits until it is acknowledged. */
  void put(String key, String value) {
    Until.holds(
        "PUT " + key, () -> leader().ask("PUT " + key + " " + value).equals("OK: " + value));
  }

  @Override
  public void close() {
    for (Daemon node : nodes) {
      node.close();
    }
  }
}
