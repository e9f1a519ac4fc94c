package org.rale.diagnosis;

import static org.rale.diagnosis.Finding.Level.BROKEN;
import static org.rale.diagnosis.Finding.Level.FAULT;
import static org.rale.diagnosis.Finding.Level.HINT;
import static org.rale.diagnosis.Finding.Level.SYMPTOM;
import static org.rale.diagnosis.Finding.Level.WARNING;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Cause.Step;
import org.rale.agentkeys.Phrases;
import org.rale.agentkeys.Text;
import org.rale.diagnosis.Finding.Level;
import org.rale.request.NodeInfo;
import org.rale.request.Room;

/** Decides what is wrong with the store, how bad that is, and what to do about it. */
public record StoreDiagnosis(Cluster cluster) {
  /** The agents can't report without a leader, so it is not known whether a primary runs. */
  public static final String NO_PROMOTION =
      "Without a leader, no PostgreSQL server can be promoted. With rale-pg's fast failover, a"
          + " primary keeps running while its standbys answer.";

  private static final String TWO_CLUSTERS =
      "\"Two clusters claim one node\" in repair/STORE_REPAIR.md.";

  /** An election takes a fraction of this. */
  private static final int ELECTION_MS = 5_000;

  /** With less than this beyond the data, the next rewrite of cluster.db can't succeed. */
  private static final long MIN_FREE_BYTES = 16 << 20;

  public List<Finding> all() {
    return Stream.of(nodes(), room(), voters()).flatMap(List::stream).toList();
  }

  /** Judges the leadership, and the state of each member. */
  public List<Finding> nodes() {
    List<Finding> findings = new ArrayList<>();
    if (cluster.leaderId() < 0) {
      cluster.observer().map(this::noLeader).ifPresent(findings::add);
    }
    reported("cluster_warning", BROKEN, "two clusters claim the same node").forEach(findings::add);
    reported("address_warning", WARNING, "a node's new address is not recorded")
        .limit(1)
        .forEach(findings::add);
    reported("copy_warning", WARNING, "a member's data directory was copied and started")
        .limit(1)
        .forEach(findings::add);
    cluster.nodes().forEach(node -> member(node, findings));
    return findings;
  }

  private Stream<Finding> reported(String field, Level level, String message) {
    String headline = Character.toUpperCase(message.charAt(0)) + message.substring(1);
    return cluster.serving().stream()
        .map(node -> node.text(field))
        .filter(text -> !text.isEmpty())
        .distinct()
        .map(text -> new Finding(level, headline, message, text));
  }

  private Finding noLeader(ExaminedNode observer) {
    String message = "there is no leader, so nothing can be written";
    if (cluster.spareVoters() < 0) {
      long reached = cluster.votersOnline() - 1;
      String share =
          reached > 0 ? "only " + reached + " of the " + (cluster.voters() - 1) : "none of the";
      String missing =
          cluster.nodes().stream()
              .filter(node -> !cluster.isOnline(node))
              .map(StoreDiagnosis::place)
              .collect(Collectors.joining(" and "));
      List<ExaminedNode> stayed =
          cluster.nodes().stream().filter(node -> !cluster.hasLeft(node)).toList();
      // An isolated node can't know whether the others are still working.
      return new Finding(
          BROKEN,
          "No leader: " + observer.name() + " reaches " + share + " other nodes",
          message,
          followOtherCluster(stayed)
              .orElse(
                  List.of(
                      Step.of(
                          "Bring the missing nodes back. Do not stop or restart one that runs."),
                      Step.of("Run on " + missing + ":", ServiceAdvice.of(cluster).start()),
                      Step.of(
                          "If they are running, "
                              + observer.name()
                              + " is cut off: repair its network."),
                      Step.of(MembershipAdvice.MAJORITY_LOST))),
          "If they are down, nothing can be written.",
          NO_PROMOTION);
    }
    if (cluster.leaderKnownMs() >= 0 && cluster.leaderKnownMs() < ELECTION_MS) {
      return new Finding(
          FAULT,
          "An election is in progress",
          message,
          "Wait for the election, which normally takes less than a second.");
    }
    String reason = Phrases.sentence(observer.text("problem"));
    String advice = (reason + " Do not stop or restart a node that runs. See their logs").strip();
    List<String> showLog = ServiceAdvice.of(cluster).showLog();
    return new Finding(
        BROKEN,
        "No leader, although enough nodes are online",
        message,
        List.of(new Step(advice + (showLog.isEmpty() ? "." : ":"), showLog)),
        NO_PROMOTION);
  }

  private void member(ExaminedNode node, List<Finding> findings) {
    String name = node.name();
    NodeInfo seen = cluster.seen(node);
    if (seen.lost()) {
      findings.add(lost(name, ServiceAdvice.of(node, cluster)));
    } else if (cluster.hasLeft(node)) {
      findings.add(inOtherCluster(node));
    } else if (!cluster.isOnline(node)) {
      findings.add(offline(node));
    } else if (!node.answers() && !node.failure().isEmpty()) {
      findings.add(
          new Finding(
              WARNING,
              name + " was not checked",
              name + " is in contact with the cluster, but was not checked: " + node.failure(),
              "Check the route to it and the TLS settings here, raise --timeout, or run DOCTOR as"
                  + " root on a node."));
    } else if (node.answers() && !node.text("state").equals("ok")) {
      findings.add(unhealthy(node));
    } else if (seen.lag() > NodeInfo.FAR_BEHIND) {
      findings.add(
          new Finding(
              WARNING,
              name + " is far behind",
              "%s lacks %d log entries".formatted(name, seen.lag()),
              "If it does not catch up, check its disk and its network."));
    } else if (node.text("role").equals("learner")) {
      String message = name + " does not vote yet";
      findings.add(
          new Finding(
              HINT,
              message,
              message,
              "It becomes a voter when it has caught up. If that takes long, see its log."));
    }
  }

  private Finding lost(String name, ServiceAdvice service) {
    NodeInfo source = cluster.observer().orElseThrow().member();
    return new Finding(
        FAULT,
        name + " has lost data, and the leader ignores it",
        name + " has lost acknowledged data, and the leader ignores it",
        List.of(
            Step.of(
                "To copy the data from the other nodes, run on " + name + ":",
                service.stop(),
                "%s --rejoin --server %s --exit-when-done"
                    .formatted(service.raled(), new Address(source.host(), source.dstorePort())),
                service.start())));
  }

  private Finding inOtherCluster(ExaminedNode node) {
    String headline = node.name() + " runs in another cluster";
    return new Finding(
        cluster.leaderId() < 0 ? SYMPTOM : FAULT,
        headline,
        headline + ": " + node.failure(),
        followOtherCluster(cluster.serving())
            .orElse(List.of(Step.of("Choose one of the clusters: see " + TWO_CLUSTERS))),
        nextFailure());
  }

  /**
   * Says how these nodes follow a member into its other cluster. Starting one as it is could revive
   * this cluster beside that one.
   *
   * @return empty unless this cluster has no majority, and members have left for a single other one
   */
  private Optional<List<Step>> followOtherCluster(List<ExaminedNode> nodes) {
    List<ExaminedNode> left = cluster.nodes().stream().filter(cluster::hasLeft).toList();
    if (cluster.leaderId() >= 0
        || cluster.spareVoters() >= 0
        || left.stream().map(ExaminedNode::otherCluster).distinct().count() != 1) {
      return Optional.empty();
    }
    ExaminedNode first = left.getFirst();
    Address server = new Address(first.member().host(), first.member().dstorePort());
    ServiceAdvice service = ServiceAdvice.of(cluster);
    List<String> commands = new ArrayList<>();
    if (nodes.stream().anyMatch(cluster::isOnline)) {
      commands.add(service.stop());
    }
    commands.add(
        "%s --rejoin --replace --server %s --exit-when-done".formatted(service.raled(), server));
    commands.add(service.start());
    return Optional.of(
        List.of(
            new Step(
                "If cluster %s, in which %s runs, was restored or forced on purpose, run on %s:"
                    .formatted(first.otherCluster(), first.name(), ExaminedNode.names(nodes)),
                commands),
            Step.of("Otherwise see " + TWO_CLUSTERS)));
  }

  private Finding offline(ExaminedNode node) {
    return new Finding(
        cluster.leaderId() < 0 ? SYMPTOM : FAULT,
        node.name() + " is offline",
        node.name() + " does not answer: " + node.failure(),
        List.of(nextFailure()),
        followOtherCluster(List.of(node))
            .orElse(
                List.of(
                    Step.of(
                        "Start "
                            + place(node)
                            + " or, if it is up, check the firewall and run there:",
                        ServiceAdvice.of(cluster).start()),
                    Step.of(new MembershipAdvice(cluster).replace(node)))),
        node.name());
  }

  private String nextFailure() {
    int spare = (int) cluster.spareVoters();
    if (spare < 0) {
      // The leader steps down in a moment, unless the observer is the one that is cut off.
      return "The remaining nodes are not a majority. Unless that changes, nothing can be written.";
    }
    return switch (spare) {
      case 0 -> "The cluster still works, but will stop if one more node fails.";
      case 1 -> "The cluster still works, and can survive one more failure.";
      default -> "The cluster still works, and can survive " + spare + " more failures.";
    };
  }

  /** The node itself says what is wrong and what to do. */
  private Finding unhealthy(ExaminedNode node) {
    String state = node.text("state");
    String problem = node.text("problem");
    boolean alone = cluster.serving().isEmpty();
    Level level =
        switch (state) {
          case "removed", "contested", "superseded" -> alone ? BROKEN : FAULT;
          case "no_leader" -> cluster.leaderId() < 0 ? SYMPTOM : FAULT;
          default -> FAULT;
        };
    // The nodes of cluster_members found their cluster by themselves, and say what they wait for.
    boolean outside = alone && !problem.contains("in no cluster yet");
    Step own = Step.of(problem.isEmpty() ? "See its log." : problem);
    Step remedy =
        switch (state) {
          case "starting" -> Step.of("Wait until it has read its data.");
          case "stopping" -> Step.of("Start it again when it has stopped.");
          case "no_cluster", "removed" -> outside ? MembershipAdvice.enter(node) : own;
          default -> own;
        };
    return new Finding(
        level,
        headline(node.name(), state, alone),
        node.name() + " is in state " + state,
        List.of(remedy));
  }

  private static String headline(String name, String state, boolean alone) {
    return switch (state) {
      case "no_leader" -> name + " can't reach the leader";
      case "no_link" -> name + " has no link to the leader";
      case "disk_full" -> name + " can't write to its disk";
      case "heap_full" -> name + " has too little memory for the data";
      case "diverged" -> name + " has different data from the leader";
      case "reverted" -> name + " has lost acknowledged writes";
      case "two_clusters" -> name + " is also a member of another cluster";
      case "contested" -> name + " is in a second cluster";
      case "removed" -> name + " was removed from its cluster";
      case "no_cluster" ->
          name + (alone ? " is in no cluster yet" : " has lost its data or was removed");
      case "superseded" ->
          alone ? "This machine has a superseded copy of " + name : name + " is superseded";
      default -> name + " is " + state.replace('_', ' ');
    };
  }

  /** Judges the number of voters. */
  public List<Finding> voters() {
    long voters = cluster.voters();
    MembershipAdvice advice = new MembershipAdvice(cluster);
    if (cluster.serving().isEmpty() || (voters >= 3 && voters % 2 == 1)) {
      return List.of();
    }
    if (voters > 3) {
      String message = "%d voters survive no more failures than %d".formatted(voters, voters - 1);
      // Without a voter that is online, the cluster would survive fewer failures than now.
      String remove = cluster.votersOnline() == voters ? " Or REMOVE one." : "";
      return List.of(new Finding(HINT, message, message, advice.add() + remove));
    }
    // One node may be all that is wanted. Two are worse, since the failure of either stops both.
    return List.of(
        new Finding(
            voters == 2 ? WARNING : HINT,
            "A cluster of " + voters + " can't survive a failure",
            "a cluster of " + voters + " survives no failure",
            "It needs three voters. " + (voters == 2 ? advice.addThird() : advice.add())));
  }

  /** Judges the room in memory, below {@code max_size} and on disk. */
  public List<Finding> room() {
    ExaminedNode observer = cluster.observer().orElse(null);
    if (observer == null) {
      return List.of();
    }
    List<Finding> findings = new ArrayList<>();
    limit(
            observer.number("memory_bytes"),
            observer.number("memory_limit_bytes"),
            "its memory limit",
            "",
            observer.text("memory_warning"))
        .ifPresent(findings::add);
    // Any node may become the leader, whose setting counts.
    cluster.serving(node -> node.number("max_size_bytes") > 0).stream()
        .min(Comparator.comparingLong(node -> node.number("max_size_bytes")))
        .flatMap(node ->
            limit(
                observer.number("live_bytes"),
                node.number("max_size_bytes"),
                "max_size",
                " on " + node.name(),
                "Delete keys, or raise max_size on all nodes and "
                    + ServiceAdvice.of(cluster).restartEach()))
        .ifPresent(findings::add);
    findings.addAll(LimitFindings.of(cluster, observer));
    cluster.serving().forEach(node -> disk(node).ifPresent(findings::add));
    return findings;
  }

  private static Optional<Finding> limit(
      long used, long limit, String name, String where, String remedy) {
    Room room = Room.of(used, limit);
    if (room == Room.AMPLE) {
      return Optional.empty();
    }
    String reached = (room == Room.NONE ? "reached " : "nearly reached ") + name;
    return Optional.of(
        new Finding(
            room == Room.NONE ? BROKEN : WARNING,
            "The data has " + reached,
            "the data has %s%s (%s of %s)"
                .formatted(reached, where, Text.size(used), Text.size(limit)),
            remedy));
  }

  private static Optional<Finding> disk(ExaminedNode node) {
    long free = node.number("disk_free_bytes");
    long needed = node.number("live_bytes") + node.number("disk_reserve_bytes");
    boolean full = free < node.number("live_bytes") + MIN_FREE_BYTES;
    if (free < 0 || (!full && free >= needed)) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            full ? FAULT : WARNING,
            "The disk of " + node.name() + " is short of space",
            "the disk of %s has %s free, and cluster.db may need %s more"
                .formatted(node.name(), Text.size(free), Text.size(needed)),
            "Free some space there. A node with a full disk neither votes nor acknowledges"
                + " writes."));
  }

  private static String place(ExaminedNode node) {
    return node.name() + " (" + node.member().host() + ")";
  }
}
