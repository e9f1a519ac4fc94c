package org.rale.raled.page;

import static org.rale.raled.page.Finding.Level.BROKEN;
import static org.rale.raled.page.Finding.Level.HINT;
import static org.rale.raled.page.Finding.Level.WARNING;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.rale.postgres.Phrases;
import org.rale.raled.members.NodeReport;
import org.rale.raled.page.RaleCluster.Member;
import org.rale.request.NodeInfo;
import org.rale.request.Room;

/** Says what is wrong with the nodes of RALE, and what to do about it. */
final class RaleDiagnosis {
  /** An election takes a fraction of this. */
  private static final int ELECTION_MS = 5_000;

  private static final String START = "systemctl start raled";
  private static final String LOG = "journalctl -u raled -n 50";

  private final RaleCluster cluster;
  private final NodeReport own;
  private final boolean postgres;
  private final List<Finding> findings = new ArrayList<>();

  private RaleDiagnosis(RaleCluster cluster, NodeReport own, boolean postgres) {
    this.cluster = cluster;
    this.own = own;
    this.postgres = postgres;
  }

  /**
   * @param own what the asked node says
   * @param postgres whether PostgreSQL depends on the cluster
   * @param add the command that founds a cluster with this node, or adds it to one
   * @param founding why the nodes of {@code cluster_members} have not founded theirs; else empty
   * @param explained the offline members that a finding on PostgreSQL reports
   */
  static List<Finding> of(
      RaleCluster cluster,
      NodeReport own,
      boolean postgres,
      String add,
      String founding,
      Set<String> explained) {
    RaleDiagnosis diagnosis = new RaleDiagnosis(cluster, own, postgres);
    String state = own.text("state");
    String name = own.text("node_name");
    if (state.equals("no_cluster")) {
      diagnosis.noCluster(name, add, founding);
    } else if (state.equals("removed")) {
      diagnosis.findings.add(
          new Finding(
              BROKEN,
              name + " was removed from its cluster",
              "See another node's page for the cluster. To add this node again, run this command on"
                  + " a member.",
              add));
    } else if (state.equals("contested")) {
      diagnosis.findings.add(
          new Finding(
              BROKEN, name + " is in a second cluster", Phrases.sentence(own.text("problem"))));
    } else if (state.equals("superseded")) {
      diagnosis.findings.add(
          new Finding(
              BROKEN,
              "This machine has a superseded copy of " + name,
              Phrases.sentence(own.text("problem"))));
    } else {
      diagnosis.checkForSecondCluster();
      diagnosis.leader();
      diagnosis.members(explained);
      diagnosis.memory();
      diagnosis.size();
    }
    return diagnosis.findings;
  }

  private void noCluster(String name, String add, String founding) {
    findings.add(
        !founding.isEmpty()
            ? new Finding(WARNING, name + " is in no cluster yet", founding)
            : new Finding(
                WARNING,
                name + " is in no cluster yet",
                "To create a new cluster, run this command here. To join an existing one, run it on"
                    + " a member of that cluster.",
                add));
  }

  private void checkForSecondCluster() {
    String warning = own.text("cluster_warning");
    if (!warning.isEmpty()) {
      findings.add(
          new Finding(BROKEN, "Two clusters claim the same node", Phrases.sentence(warning)));
    }
  }

  private void leader() {
    if (cluster.leaderId() >= 0) {
      return;
    }
    if (cluster.votersPresent() < cluster.quorum()) {
      String name = own.text("node_name");
      int others = cluster.voters() - 1;
      int reached = cluster.votersPresent() - 1;
      String share = reached > 0 ? "only " + reached + " of the " + others : "none of the";
      findings.add(
          new Finding(
              BROKEN,
              "No leader: " + name + " reaches " + share + " other nodes",
              // An isolated node can't know whether the others are still working.
              "If they are down, nothing can be written"
                  + (postgres ? " and PostgreSQL has no primary" : "")
                  + ": start raled on "
                  + places(offlineMembers(), " or ")
                  + ". If they are running, "
                  + name
                  + " is cut off: repair its network.",
              START));
    } else if (cluster.leaderKnownMs() < ELECTION_MS) {
      findings.add(
          new Finding(
              WARNING,
              "An election is in progress",
              "It normally takes less than a second. Writes wait until it is over."));
    } else {
      findings.add(
          new Finding(
              BROKEN,
              "No leader, although enough nodes are online",
              Phrases.sentence(own.text("problem")) + " See their logs for details.",
              LOG));
    }
  }

  private void members(Set<String> explained) {
    List<Member> away =
        offlineMembers().stream().filter(each -> !explained.contains(each.name())).toList();
    if (!away.isEmpty() && cluster.leaderId() >= 0) {
      findings.add(
          new Finding(
              WARNING,
              away.stream().map(Member::name).collect(Collectors.joining(" and "))
                  + (away.size() == 1 ? " is offline" : " are offline"),
              spare() + " Start raled on " + places(away, " and ") + ", or repair the network.",
              START));
    }
    for (Member member : cluster.members()) {
      if (member.present()) {
        state(member);
      }
    }
  }

  /** What the next failure means. */
  private String spare() {
    int spare = cluster.votersPresent() - cluster.quorum();
    if (spare < 0) {
      // The leader steps down in a moment, unless this node is the one that is cut off.
      return "The remaining nodes are not a majority. Unless that changes, nothing can be written.";
    }
    return switch (spare) {
      case 0 -> "The cluster still works, but will stop if one more node fails.";
      case 1 -> "The cluster still works, and can survive one more failure.";
      default -> "The cluster still works, and can survive " + spare + " more failures.";
    };
  }

  private void state(Member member) {
    String what =
        switch (member.state()) {
          case "", "ok" -> "";
          // Without a leader, that was said.
          case "no_leader" -> cluster.leaderId() < 0 ? "" : " can't reach the leader";
          case "no_link" -> " has no link to the leader";
          case "disk_full" -> " can't write to its disk";
          case "heap_full" -> " has too little memory for the data";
          case "diverged" -> " has different data from the leader";
          case "reverted" -> " has lost acknowledged writes";
          case "two_clusters" -> " is also a member of another cluster";
          case "no_cluster", "removed" -> " has lost its data or was removed";
          case Member.LOST -> " has lost data, and the leader ignores it";
          default -> " is " + member.state().replace('_', ' ');
        };
    if (member.state().equals(Member.LOST)) {
      findings.add(
          new Finding(
              WARNING,
              member.name() + what,
              "Stop raled there, run this command to copy the data from the other nodes, and start"
                  + " raled again.",
              "runuser -u rale -- raled --config /etc/rale/raled.conf --rejoin --server"
                  + " HOST:PORT"));
    } else if (!what.isEmpty()) {
      findings.add(new Finding(WARNING, member.name() + what, Phrases.sentence(member.problem())));
    } else if (member.lag() > NodeInfo.FAR_BEHIND) {
      findings.add(
          new Finding(
              WARNING,
              member.name() + " is far behind",
              "It will catch up by itself, unless its disk or the network is too slow."));
    }
  }

  private void memory() {
    String warning = own.text("memory_warning");
    if (!warning.isEmpty()) {
      boolean full =
          Room.of(own.number("memory_bytes"), own.number("memory_limit_bytes")) == Room.NONE;
      findings.add(
          new Finding(
              full ? BROKEN : WARNING,
              "The data has " + (full ? "" : "nearly ") + "reached its memory limit",
              Phrases.sentence(warning)));
    }
  }

  private void size() {
    if (cluster.voters() == 1 || cluster.voters() == 2) {
      findings.add(
          new Finding(
              HINT,
              "A cluster of " + cluster.voters() + " can't survive a failure",
              "With three nodes, any one may fail. To add a node, run this command.",
              "ralectrl ADD ID NAME IP RALE_PORT DSTORE_PORT"));
    }
  }

  private List<Member> offlineMembers() {
    return cluster.members().stream().filter(member -> !member.present()).toList();
  }

  private static String places(List<Member> members, String conjunction) {
    return members.stream()
        .map(member -> member.name() + " (" + member.host() + ")")
        .collect(Collectors.joining(conjunction));
  }
}
