package org.rale.replica.node;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.Lack;
import org.rale.dstore.Outcome;
import org.rale.dstore.StoreLimits;
import org.rale.raft.LogFault;
import org.rale.raft.Member;
import org.rale.replica.requests.ConnectionQueue;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response.Failed;
import org.rale.wire.Capacity;

/** The texts of all failures, in one place so that they sound alike. */
public final class Failures {
  private static final String READ_ANEW =
      "read the keys again with KEYS and GET, then WATCH from the revision that KEYS returns";

  private Failures() {}

  /** For a request that may have taken effect. In text: {@code ERROR: outcome unknown: ...}. */
  public static Failed unknownOutcome(Request request, String why) {
    return new Failed(
        ErrorCode.UNKNOWN_OUTCOME,
        "outcome unknown: " + RequestWording.what(request) + " may have happened: " + why,
        null,
        RequestWording.check(request),
        0);
  }

  public static Failed removed(int nodeId) {
    return Failed.of(
        ErrorCode.NOT_MEMBER,
        "node " + nodeId + " was removed from its cluster",
        "ask another node, or ADD this one again; in a cluster made by INIT it needs JOIN instead:"
            + " see \"Remove a node\" in operate/OPERATIONS.md");
  }

  /** For a read that this node's table could answer only wrongly, or never. */
  public static Failed faultyLog(int nodeId, LogFault fault) {
    String oldData =
        "a machine was reverted to a snapshot or an old copy of a cluster.db was put back";
    return new Failed(
        ErrorCode.NO_LEADER,
        "node "
            + nodeId
            + switch (fault) {
              case REVERTED -> " has lost writes that it had acknowledged";
              case FORKED -> " has committed other entries than its leader";
            },
        switch (fault) {
          case REVERTED -> oldData + " or the end of this node's cluster.db was damaged";
          case FORKED -> oldData;
        },
        "ask another node; if that has the right data then stop raled here and move cluster.db away"
            + " and run raled --rejoin --server HOST:PORT",
        0);
  }

  public static Failed inNoCluster(int nodeId) {
    return Failed.of(
        ErrorCode.NOT_MEMBER,
        "node " + nodeId + " is in no cluster",
        "if it belongs to a cluster, start it with raled --rejoin, or send a member of the cluster"
            + " an ADD for this node; only the first node of a new cluster adds itself");
  }

  /** For a node that is listed in {@code cluster_members} and in no cluster yet. */
  public static Failed notFounded(int nodeId, String detail, String hint) {
    return new Failed(
        ErrorCode.NOT_MEMBER, "node " + nodeId + " is in no cluster yet", detail, hint, 0);
  }

  public static Failed shuttingDown(int nodeId) {
    return Failed.of(
        ErrorCode.SHUTTING_DOWN, "node " + nodeId + " is shutting down", "ask another node");
  }

  public static Failed overloaded(String what) {
    return Failed.of(ErrorCode.OVERLOADED, what, "send fewer requests at once and try again");
  }

  /**
   * For a WATCH or WAIT that exceeds the limit on waiting requests.
   *
   * @param seen the revision up to which a WATCH has missed nothing; 0 for a WAIT
   */
  public static Failed noPlaceToWait(int nodeId, int places, long seen) {
    Failed failed =
        overloaded("node " + nodeId + " has " + places + " requests waiting for changes");
    return new Failed(failed.code(), failed.message(), null, failed.hint(), seen);
  }

  /**
   * @param what what needs the room, such as a key
   * @param wanted how many bytes it needs
   * @param used how many bytes of live data there are
   * @param underWay how many bytes the changes under way may add
   * @param max {@code max_size} in bytes
   */
  public static Failed storeFull(String what, long wanted, long used, long underWay, long max) {
    return new Failed(
        ErrorCode.STORE_FULL,
        "the store is full",
        used
            + " of "
            + max
            + " bytes (max_size) are used, "
            + (underWay == 0 ? "" : "up to " + underWay + " more by writes under way, ")
            + "and "
            + what
            + " needs "
            + wanted
            + " more",
        "DELETE keys, or raise max_size on every node",
        0);
  }

  /**
   * Like {@link #storeFull}, for the limit that follows from the heap of the smallest voter. The
   * sizes are bytes of memory.
   */
  public static Failed heapFull(
      String what, long wanted, long used, long underWay, long limit, Capacity node) {
    return new Failed(
        ErrorCode.STORE_FULL,
        "the store is full",
        "the data takes "
            + used
            + " of the "
            + limit
            + " bytes of memory that the heap of node "
            + node.nodeId()
            + " allows, "
            + (underWay == 0 ? "" : "writes under way may add " + underWay + ", ")
            + "and "
            + what
            + " needs "
            + wanted
            + " more",
        "DELETE keys, or " + raiseHeap(node, used),
        0);
  }

  /**
   * The refusal of an ADD.
   *
   * @param used the memory that the data takes, in bytes
   */
  public static Failed heapTooSmall(Capacity node, long used) {
    return new Failed(
        ErrorCode.MEMBERSHIP_REFUSED,
        "the heap of node " + node.nodeId() + " is too small for this cluster's data",
        "the data takes " + used + " bytes of memory, and that heap allows " + node.tableBytes(),
        raiseHeap(node, used) + ", then ADD it again",
        0);
  }

  /** Suggests a heap that is twice as large, or large enough for the data if that needs more. */
  static String raiseHeap(Capacity node, long usedBytes) {
    return raiseHeap(node.nodeId(), Math.max(node.heapBytes(), 2 * usedBytes));
  }

  /** Tells the operator how to double a node's heap. The text has no commas, to fit into STATUS. */
  static String raiseHeap(int nodeId, long heapBytes) {
    long mib = ((2 * (heapBytes >> 20) + 63) / 64) * 64;
    return "restart node " + nodeId + " with a larger heap (RALE_JAVA_OPTS=-Xmx" + mib + "m)";
  }

  /**
   * @param floor changes up to this revision are not remembered any more
   */
  public static Failed revisionTooOld(Request request, long from, long floor) {
    return new Failed(
        ErrorCode.REVISION_TOO_OLD,
        "revision " + from + " is too old: the changes since then are no longer known",
        "this node knows the changes after revision " + floor,
        readAnew(request),
        floor);
  }

  private static String readAnew(Request request) {
    return request instanceof Request.Wait
        ? "GET the key, and WAIT from its current revision"
        : READ_ANEW;
  }

  /**
   * For a revision that this cluster has not reached. The cluster was set back, or the client means
   * another one.
   */
  public static Failed revisionAhead(Request request, long revision, long applied) {
    return new Failed(
        ErrorCode.REVISION_TOO_OLD,
        "revision " + revision + " is ahead of this cluster",
        "the cluster is at revision "
            + applied
            + ": it was restored to an earlier state, or is a different cluster",
        readAnew(request),
        applied);
  }

  /**
   * For a read of a state that this node does not know.
   *
   * @param nearest the nearest revision that can be read
   */
  public static Failed unknownRevision(long revision, long nearest) {
    boolean future = nearest < revision;
    return new Failed(
        future ? ErrorCode.REVISION_IN_FUTURE : ErrorCode.REVISION_TOO_OLD,
        "revision " + revision + (future ? " is in the future" : " is too old"),
        "this node knows " + (future ? "none above " : "none below ") + nearest,
        future ? "use a revision that you have seen" : "read the current state",
        nearest);
  }

  /** For a transaction that can't be carried out. */
  public static Failed refused(Outcome.Refused reason) {
    return switch (reason) {
      case KEY_NOT_FOUND ->
          Failed.of(
              ErrorCode.KEY_NOT_FOUND,
              "the request keeps the value or lease of a key that does not exist",
              "nothing was changed");
      case TOO_LARGE ->
          Failed.of(
              ErrorCode.VALUE_TOO_LARGE,
              "a step deletes, reads or returns too much",
              "use smaller ranges; nothing was changed");
    };
  }

  /** For a WAIT whose key did not change in time. */
  public static Failed noChange(Request.Wait wait) {
    return Failed.of(
        ErrorCode.TIMEOUT,
        wait.revision() == 0
            ? "there is no key " + wait.key().toText() + " yet"
            : "key " + wait.key().toText() + " has not changed since revision " + wait.revision(),
        "WAIT again, or give it more time");
  }

  public static Failed leaseNotFound(long lease) {
    return Failed.of(
        ErrorCode.LEASE_NOT_FOUND,
        "lease not found: " + lease,
        "it has ended, and its keys with it; LEASE GRANT creates a new one");
  }

  /** The refusal of a kind of lease, while the table has an older format. */
  public static Failed noLeaseKinds() {
    return Failed.of(
        ErrorCode.NOT_SUPPORTED,
        "this kind of lease needs raled 0.10 on every member",
        "grant an ordinary lease, or upgrade and start all members; DOCTOR shows their versions");
  }

  /**
   * @param lease the lease that has too many keys; 0: there are too many leases
   */
  public static Failed leaseLimit(long lease) {
    return lease == 0
        ? Failed.of(
            ErrorCode.LEASE_LIMIT,
            "there are " + StoreLimits.MAX_LEASES + " leases, which is the maximum",
            "LEASE REVOKE unused leases, or attach several keys to one lease")
        : Failed.of(
            ErrorCode.LEASE_LIMIT,
            "lease " + lease + " has no room for more keys",
            "use another lease: each takes "
                + StoreLimits.MAX_LEASE_KEYS
                + " keys, of "
                + (StoreLimits.MAX_LEASE_KEY_BYTES >> 20)
                + " MiB in all");
  }

  /**
   * For a forwarded change whose predecessor was not accepted. The sender retries once it knows the
   * predecessor's outcome.
   */
  public static Failed outOfTurn() {
    return Failed.of(
        ErrorCode.NO_LEADER,
        "the previous change on this connection was not accepted",
        "try again in a moment");
  }

  public static Failed notLeader(int nodeId) {
    return Failed.of(
        ErrorCode.NO_LEADER, "node " + nodeId + " is not the leader", "try again in a moment");
  }

  /**
   * @param others the nodes that hear one
   */
  static Failed hearsNoLeader(int nodeId, List<Member> others) {
    String who =
        others.stream().map(other -> "node " + other.id()).collect(Collectors.joining(" and "));
    return elsewhere(
        "node " + nodeId + " hears no leader",
        who + (others.size() == 1 ? " does" : " do"),
        others);
  }

  /**
   * For a node that hears the leader through datagrams only.
   *
   * @param others nodes that may have a link to the leader
   */
  static Failed cutOff(int nodeId, int leader, Optional<String> why, List<Member> others) {
    return elsewhere(
        "node " + nodeId + " has no link to the leader, node " + leader, why.orElse(null), others);
  }

  /** Names other nodes to ask. The leader was not asked, so nothing was changed. */
  private static Failed elsewhere(String message, @Nullable String detail, List<Member> others) {
    List<String> servers = others.stream().map(Failures::server).toList();
    return new Failed(
            ErrorCode.NO_LEADER,
            message,
            detail,
            "ask node "
                + others.getFirst().id()
                + " at "
                + servers.getFirst()
                + "; nothing was changed",
            0)
        .withServers(servers);
  }

  static String server(Member node) {
    String host = node.host().contains(":") ? "[" + node.host() + "]" : node.host();
    return host + ":" + node.dstorePort();
  }

  /** For a node without a link to the leader that knows no other node to ask. */
  public static Failed noLink(int nodeId, int leader, Optional<String> why) {
    return new Failed(
        ErrorCode.TIMEOUT,
        "node " + nodeId + " has no link to the leader, node " + leader,
        why.orElse(null),
        "ask another node; nothing was changed",
        0);
  }

  /**
   * For a node that hears no leader. Says which voters would have to be online, if that is the
   * reason.
   */
  public static Failed noLeader(NodeContext context) {
    Optional<String> missing = MissingVoters.missing(context);
    return new Failed(
        ErrorCode.NO_LEADER,
        "no leader",
        missing.orElseGet(() ->
            "enough voters are linked"
                + MissingVoters.silent(context).orElse(", and none of them was elected in time")),
        missing.isPresent()
            ? "start the others, or check the network between them"
            : "try again in a moment",
        0);
  }

  /** For a node that can neither vote nor follow a leader, because its own disk can't write. */
  public static Failed cantWrite(int nodeId, Lack lack) {
    return new Failed(
        ErrorCode.NO_LEADER,
        "no leader",
        lack.fault() + ": node " + nodeId + " can neither acknowledge writes nor vote",
        lack.remedy() + ": it then resumes by itself; or ask another node",
        0);
  }

  /**
   * For a membership request that had to wait too long for another one. Members are changed one at
   * a time.
   */
  public static Failed membershipBusy(Request by) {
    return new Failed(
        ErrorCode.TIMEOUT,
        "time ran out",
        RequestWording.what(by) + " is still under way, and members are changed one at a time",
        by instanceof Request.Add add
            ? "wait, or end it with REMOVE " + add.id() + "; nothing was changed"
            : "try again; nothing was changed",
        0);
  }

  /** For a request whose time ran out before it changed anything. */
  public static Failed timeRanOut(Optional<String> missing) {
    return new Failed(
        ErrorCode.TIMEOUT,
        "time ran out",
        missing.orElse(null),
        "try again; nothing was changed",
        0);
  }

  /** For a request whose time ran out while nobody knew whether it had taken effect. */
  public static Failed notConfirmed(Optional<String> missing) {
    return Failed.of(
        ErrorCode.TIMEOUT,
        "no majority confirmed it in time" + missing.map(who -> ": " + who).orElse(""));
  }

  /** For a request that can't take effect in its order any more, see {@link ConnectionQueue}. */
  public static Failed displaced(Request request) {
    return request.isRead()
        ? new Failed(
            ErrorCode.NO_LEADER,
            "this node lost track of a change, and can't tell the key's value before it",
            "the change was sent after this read on the same connection, and may have been applied",
            "read the key again",
            0)
        : new Failed(
            ErrorCode.NO_LEADER,
            "a later change on the same connection may have been applied already",
            "the leader refused this change but not the later one; this change was not applied",
            "send it again if it is still needed",
            0);
  }

  public static Failed refused(String message, String hint) {
    return Failed.of(ErrorCode.MEMBERSHIP_REFUSED, message, hint);
  }
}
