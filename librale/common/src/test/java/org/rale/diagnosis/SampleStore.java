package org.rale.diagnosis;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.rale.request.NodeInfo;
import org.rale.request.PathInfo;

/**
 * A state of the store, and the first finding on it. No module has both DOCTOR and the status page,
 * so the tests of each compare it with this table.
 *
 * @param doctor its level and message
 * @param page its level and headline
 * @param remedy what both advise
 */
public record SampleStore(Cluster cluster, String doctor, String page, String remedy) {
  public static final String OFFLINE = "offline";

  /** A node that runs in cluster c2. */
  static final String LEFT = "left";

  private static final String TOKENS =
      "has_secret=true,require_auth=true,certificate_renewal=automatic";
  private static final String BY_HAND = "systemd=false";
  private static final String NO_LEADER = "state=no_leader,leader_id=-1,problem=a reason";
  private static final String NO_WRITES = "problem: there is no leader, so nothing can be written";
  private static final String START_N3 =
      "Start n3 (10.0.0.3) or, if it is up, check the firewall and run there: \"systemctl start"
          + " raled\". If the machine is lost, run ralectrl ";
  private static final String BY_TOKEN =
      "Add a node: ralectrl TOKEN prints a token for ralectrl JOIN on the new machine.";
  private static final String MAKE_ROOM =
      "Delete keys, or raise max_size on all nodes and run rale-restart on each.";

  public static List<SampleStore> all() {
    return List.of(
        new SampleStore(
            of(TOKENS),
            "warning: a cluster of 1 survives no failure",
            "HINT: A cluster of 1 can't survive a failure",
            "It needs three voters. " + BY_TOKEN),
        new SampleStore(
            of(TOKENS, TOKENS),
            "warning: a cluster of 2 survives no failure",
            "WARNING: A cluster of 2 can't survive a failure",
            "It needs three voters. "
                + BY_TOKEN
                + " If a ralectrl JOIN was interrupted, repeat that instead. A database server"
                + " then needs rale-pg setup."),
        new SampleStore(
            of("", ""),
            "warning: a cluster of 2 survives no failure",
            "WARNING: A cluster of 2 can't survive a failure",
            "It needs three voters. Add a node: configure and start raled on another machine, and"
                + " run ralectrl ADD."),
        new SampleStore(
            of(TOKENS, TOKENS, TOKENS, TOKENS),
            "warning: 4 voters survive no more failures than 3",
            "HINT: 4 voters survive no more failures than 3",
            BY_TOKEN + " Or REMOVE one."),
        new SampleStore(
            of(TOKENS, TOKENS, OFFLINE),
            "problem: n3 does not answer: refused",
            "WARNING: n3 is offline",
            START_N3
                + "TOKEN here, and on its replacement: ralectrl JOIN - --replace n3 <<<'TOKEN'"),
        new SampleStore(
            of("", "", OFFLINE),
            "problem: n3 does not answer: refused",
            "WARNING: n3 is offline",
            START_N3
                + "REMOVE 3, configure and start raled on its replacement, and run ralectrl ADD."),
        new SampleStore(
            of(NO_LEADER, OFFLINE, OFFLINE),
            NO_WRITES,
            "BROKEN: No leader: n1 reaches none of the other nodes",
            "Bring the missing nodes back. Do not stop or restart one that runs. Run on n2"
                + " (10.0.0.2) and n3 (10.0.0.3): \"systemctl start raled\". If they are running,"
                + " n1 is cut off: repair its network. If too few machines can return, see \"The"
                + " majority is lost\" in repair/STORE_REPAIR.md."),
        new SampleStore(
            of(NO_LEADER, NO_LEADER + ",leader_known_ms=300", OFFLINE),
            NO_WRITES,
            "WARNING: An election is in progress",
            "Wait for the election, which normally takes less than a second."),
        new SampleStore(
            of(NO_LEADER, NO_LEADER, OFFLINE),
            NO_WRITES,
            "BROKEN: No leader, although enough nodes are online",
            "A reason. Do not stop or restart a node that runs. See their logs:"
                + " \"journalctl -u raled -n 50\"."),
        new SampleStore(
            of("", "lost", ""),
            "problem: n2 has lost acknowledged data, and the leader ignores it",
            "WARNING: n2 has lost data, and the leader ignores it",
            "To copy the data from the other nodes, run on n2: \"systemctl stop raled\", then"
                + " \"raled --rejoin --server 10.0.0.1:7401 --exit-when-done\", then"
                + " \"systemctl start raled\"."),
        new SampleStore(
            of(BY_HAND, BY_HAND, OFFLINE),
            "problem: n3 does not answer: refused",
            "WARNING: n3 is offline",
            START_N3.replace("systemctl start raled", "ralectrl START --config FILE")
                + "REMOVE 3, configure and start raled on its replacement, and run ralectrl ADD."),
        new SampleStore(
            of(BY_HAND, "systemd=true", OFFLINE),
            "problem: n3 does not answer: refused",
            "WARNING: n3 is offline",
            START_N3
                + "REMOVE 3, configure and start raled on its replacement, and run ralectrl ADD."),
        new SampleStore(
            of(NO_LEADER + "," + BY_HAND, NO_LEADER + "," + BY_HAND, OFFLINE),
            NO_WRITES,
            "BROKEN: No leader, although enough nodes are online",
            "A reason. Do not stop or restart a node that runs. See their logs."),
        new SampleStore(
            of("", "lost," + BY_HAND, ""),
            "problem: n2 has lost acknowledged data, and the leader ignores it",
            "WARNING: n2 has lost data, and the leader ignores it",
            "To copy the data from the other nodes, run on n2: \"ralectrl STOP --config FILE\","
                + " then \"raled --config FILE --rejoin --server 10.0.0.1:7401 --exit-when-done\","
                + " then \"ralectrl START --config FILE\"."),
        new SampleStore(
            of("", "behind", ""),
            "warning: n2 lacks 60000 log entries",
            "WARNING: n2 is far behind",
            "If it does not catch up, check its disk and its network."),
        new SampleStore(
            of("", "state=out_of_paper", ""),
            "problem: n2 is in state out_of_paper",
            "WARNING: n2 is out of paper",
            "See its log."),
        new SampleStore(
            of("", "cluster_warning=Choose.", ""),
            "problem: two clusters claim the same node",
            "BROKEN: Two clusters claim the same node",
            "Choose."),
        new SampleStore(
            of("state=contested,problem=Choose."),
            "problem: n1 is in state contested",
            "BROKEN: n1 is in a second cluster",
            "Choose."),
        new SampleStore(
            of("state=no_cluster"),
            "problem: n1 is in state no_cluster",
            "WARNING: n1 is in no cluster yet",
            "If it belongs to a cluster, start it with raled --rejoin. Otherwise run this on a"
                + " member, or on the node itself to create a new cluster:"
                + " \"ralectrl ADD 1 n1 10.0.0.1 7400 7401\"."),
        new SampleStore(
            of("state=no_cluster,problem=Node 1 is in no cluster yet: start node 2."),
            "problem: n1 is in state no_cluster",
            "WARNING: n1 is in no cluster yet",
            "Node 1 is in no cluster yet: start node 2."),
        new SampleStore(
            of(TOKENS + ",state=removed"),
            "problem: n1 is in state removed",
            "BROKEN: n1 was removed from its cluster",
            "Stop it, and move its configuration, tls directory and data away. To add it to a"
                + " cluster, run ralectrl TOKEN on a member, and ralectrl JOIN with that"
                + " token on the node."),
        new SampleStore(
            of("memory_bytes=92160,memory_limit_bytes=102400,memory_warning=Add heap.", "", ""),
            "warning: the data has nearly reached its memory limit (90 kB of 100 kB)",
            "WARNING: The data has nearly reached its memory limit",
            "Add heap."),
        new SampleStore(
            of("", "max_size_bytes=1000", ""),
            "problem: the data has reached max_size on n2 (900 bytes of 1000 bytes)",
            "BROKEN: The data has reached max_size",
            MAKE_ROOM),
        new SampleStore(
            of("", "disk_free_bytes=0,disk_reserve_bytes=100", ""),
            "problem: the disk of n2 has 0 bytes free, and cluster.db may need 1000 bytes more",
            "WARNING: The disk of n2 is short of space",
            "Free some space there. A node with a full disk neither votes nor acknowledges"
                + " writes."));
  }

  /**
   * @param nodes for n1, n2 and so on: the fields of STATUS that differ from those of a healthy
   *     node, or "lost", "behind", {@link #LEFT} or {@link #OFFLINE}
   */
  public static Cluster of(String... nodes) {
    List<NodeInfo> members =
        IntStream.range(0, nodes.length).mapToObj(at -> member(at + 1, nodes[at])).toList();
    return new Cluster(
        members.stream().map(member -> node(member, nodes[member.id() - 1], members)).toList());
  }

  private static NodeInfo member(int id, String fields) {
    return new NodeInfo(
        id,
        "n" + id,
        "10.0.0." + id,
        7400,
        7401,
        "follower",
        !fields.equals(OFFLINE) && !fields.equals(LEFT),
        id,
        fields.startsWith("lost"),
        PathInfo.NOTHING,
        0,
        fields.equals("behind") ? 60_000 : 0);
  }

  private static ExaminedNode node(NodeInfo member, String fields, List<NodeInfo> members) {
    if (fields.equals(LEFT)) {
      return new ExaminedNode(member, Map.of(), List.of(), "it is in c2", 0, "c2");
    }
    if (!member.online()) {
      return new ExaminedNode(member, Map.of(), List.of(), "refused", 0);
    }
    Map<String, String> status = new HashMap<>(Map.of("node_name", member.name()));
    String healthy =
        "state=ok,term=2,leader_id=1,leader_known_ms=9000,live_bytes=900,rale_port=7400,"
            + "dstore_port=7401,node_ip=%s,voters=%d,".formatted(member.host(), members.size());
    for (String field : (healthy + fields).split(",")) {
      String[] parts = field.split("=");
      status.put(parts[0], parts[parts.length - 1]);
    }
    return new ExaminedNode(member, status, members, "", 0);
  }

  @Override
  public String toString() {
    return page;
  }
}
