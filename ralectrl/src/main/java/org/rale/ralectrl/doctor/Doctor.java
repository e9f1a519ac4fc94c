package org.rale.ralectrl.doctor;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Stream;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.connection.ServerAddress;
import org.rale.client.connection.SingleServerClient;
import org.rale.client.output.Failure;
import org.rale.diagnosis.Cluster;
import org.rale.diagnosis.ExaminedNode;
import org.rale.ralectrl.doctor.CheckResult.Level;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Asks the members of a cluster, and runs the checks.
 *
 * @param timeout the time limit of each request
 */
public record Doctor(ConnectionSecurity access, Duration timeout) {
  /** A node that has just started needs a moment for its links and its first probe. */
  private static final int NETWORK_ATTEMPTS = 3;

  private static final long NETWORK_PAUSE_MS = 1_000;
  private static final Executor THREAD_EACH =
      task -> Thread.ofPlatform().name("doctor").start(task);

  /** The node that was asked first, perhaps through its socket. */
  private record Contact(ServerAddress server, ExaminedNode node) {
    ServerAddress addressOf(ExaminedNode other) {
      return other.id() == node.id() ? server : address(other.member());
    }
  }

  private static ServerAddress address(NodeInfo member) {
    return new ServerAddress.Tcp(member.host(), member.dstorePort());
  }

  /**
   * Examines the cluster of the first server that answers.
   *
   * @throws Failure if none does, or the login is refused
   */
  public DoctorReport examine(List<ServerAddress> servers) throws Failure, InterruptedException {
    Contact contact = first(servers);
    ExaminedNode first = contact.node();
    if (!first.serves()) {
      return new DoctorReport(NodeChecks.nodes(new Cluster(List.of(first))));
    }
    Cluster cluster = survey(first);
    for (int attempt = 1;
        attempt < NETWORK_ATTEMPTS && !isWell(NetworkCheck.of(cluster));
        attempt++) {
      Thread.sleep(NETWORK_PAUSE_MS);
      String id = first.text("cluster_id");
      cluster =
          new Cluster(
              inParallel(
                  cluster.nodes(),
                  node -> node.answers() ? ask(node.member(), contact.addressOf(node), id) : node));
    }
    List<CheckResult> findings = new ArrayList<>(checkNodes(cluster, Instant.now()));
    if (contact.server() instanceof ServerAddress.Unix socket
        && socket.path().startsWith("/run/rale")) {
      findings.addAll(GroupCheck.ofThisMachine());
    }
    if (cluster.leaderId() < 0) {
      findings.addAll(PostgresCheck.withoutLeader());
    } else {
      try (SingleServerClient client =
          new SingleServerClient(
              contact.addressOf(cluster.leader().orElse(first)), access, timeout)) {
        findings.addAll(
            PostgresCheck.of(request -> client.ask(request).response(), cluster.storeNodes()));
      }
    }
    return new DoctorReport(findings);
  }

  static List<CheckResult> checkNodes(Cluster cluster, Instant now) {
    if (cluster.serving().isEmpty()) {
      return NodeChecks.nodes(cluster);
    }
    return Stream.of(
            NodeChecks.nodes(cluster),
            NodeChecks.voters(cluster),
            NetworkCheck.of(cluster),
            NodeChecks.versions(cluster),
            ClockCheck.of(cluster, now),
            StorageChecks.syncs(cluster),
            StorageChecks.room(cluster),
            SecurityChecks.settings(cluster),
            SecurityChecks.certificates(cluster, now),
            SecurityChecks.clients(cluster))
        .flatMap(List::stream)
        .toList();
  }

  private static boolean isWell(List<CheckResult> findings) {
    return findings.stream().allMatch(finding -> finding.level() == Level.OK);
  }

  /** Returns the first server that is in a cluster, or else the first that answers. */
  private Contact first(List<ServerAddress> servers) throws Failure {
    Contact outsider = null;
    Failure failure = null;
    for (ServerAddress server : servers) {
      try {
        ExaminedNode node = ask(server);
        if (node.serves()) {
          return new Contact(server, node);
        }
        outsider = outsider == null ? new Contact(server, node) : outsider;
      } catch (Failure e) {
        failure = failure == null ? e : failure.with(e.details());
      }
    }
    if (outsider == null) {
      throw Objects.requireNonNull(failure);
    }
    return outsider;
  }

  /** The first node may be behind, so the leader's list of members takes precedence. */
  private Cluster survey(ExaminedNode first) {
    Cluster known = survey(first, List.of(first));
    return known
        .leader()
        .filter(leader -> !leader.members().isEmpty())
        .map(leader -> survey(leader, known.nodes()))
        .orElse(known);
  }

  private Cluster survey(ExaminedNode source, List<ExaminedNode> asked) {
    // A node that has just been added may not know the members yet.
    List<NodeInfo> members =
        source.members().isEmpty() ? List.of(source.member()) : source.members();
    return new Cluster(
        inParallel(
            members,
            member ->
                asked.stream()
                    .filter(node -> node.id() == member.id())
                    .findFirst()
                    .orElseGet(() -> ask(member, address(member), source.text("cluster_id")))));
  }

  private static <T> List<ExaminedNode> inParallel(List<T> all, Function<T, ExaminedNode> ask) {
    List<CompletableFuture<ExaminedNode>> answers =
        all.stream()
            .map(each -> CompletableFuture.supplyAsync(() -> ask.apply(each), THREAD_EACH))
            .toList();
    return answers.stream().map(CompletableFuture::join).toList();
  }

  private ExaminedNode ask(NodeInfo member, ServerAddress server, String clusterId) {
    String failure;
    String otherCluster = "";
    try {
      ExaminedNode node = ask(server);
      if (node.id() == member.id()
          && (!node.serves() || node.text("cluster_id").equals(clusterId))) {
        return new ExaminedNode(member, node.status(), node.members(), "", node.clockAheadMs());
      }
      failure = "%s is node %d of cluster %s".formatted(server, node.id(), node.text("cluster_id"));
      if (node.id() == member.id()) {
        otherCluster = node.text("cluster_id");
      }
    } catch (Failure e) {
      failure =
          e.details().isEmpty()
              ? e.text()
              : String.join("; ", e.details().stream().distinct().toList());
    }
    return new ExaminedNode(member, Map.of(), List.of(), failure, 0, otherCluster);
  }

  private ExaminedNode ask(ServerAddress server) throws Failure {
    try (SingleServerClient client = new SingleServerClient(server, access, timeout)) {
      long askedMs = System.currentTimeMillis();
      Map<String, String> status =
          client.ask(new Request.Status()).as(Response.StatusReport.class).values();
      long clockAheadMs =
          ClockCheck.aheadMs(
              status.getOrDefault("clock_ms", ""), askedMs, System.currentTimeMillis());
      // A node that reads its file refuses LIST.
      List<NodeInfo> members =
          "starting".equals(status.get("state"))
              ? List.of()
              : client.ask(new Request.ListNodes()).as(Response.Nodes.class).nodes();
      String id = status.getOrDefault("node_id", "");
      NodeInfo outsider =
          new NodeInfo(
              id.matches("[0-9]{1,9}") ? Integer.parseInt(id) : 0,
              status.getOrDefault("node_name", server.toString()),
              "",
              0,
              0,
              "unknown",
              true);
      NodeInfo self =
          members.stream()
              .filter(member -> member.id() == outsider.id())
              .findFirst()
              .orElse(outsider);
      return new ExaminedNode(self, status, members, "", clockAheadMs);
    }
  }
}
