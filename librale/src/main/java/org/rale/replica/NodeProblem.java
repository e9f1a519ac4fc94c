package org.rale.replica;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.Lack;
import org.rale.raft.LogFault;
import org.rale.replica.membership.Bootstrap;
import org.rale.replica.node.CutOff;
import org.rale.replica.node.Failures;
import org.rale.replica.node.MissingVoters;
import org.rale.replica.node.NodeContext;
import org.rale.request.Response.Failed;

/**
 * Says in one sentence what is wrong with this node and what to do about it: the field {@code
 * problem} of STATUS.
 */
final class NodeProblem {
  private final NodeContext context;
  private final Bootstrap bootstrap;
  private final CutOff cutOff;

  NodeProblem(NodeContext context, Bootstrap bootstrap, CutOff cutOff) {
    this.context = context;
    this.bootstrap = bootstrap;
    this.cutOff = cutOff;
  }

  /**
   * The sentence for this state; null if nothing is wrong, or if the state was asked for, like a
   * shutdown. It has no commas or line breaks, because STATUS separates its fields by them.
   *
   * @param state the value of the STATUS field {@code state}
   */
  @Nullable String of(String state) {
    String sentence = sentence(state);
    return sentence == null ? null : sentence.replace(",", "").replaceAll("\\p{Cntrl}+", " ");
  }

  private @Nullable String sentence(String state) {
    int self = context.nodeId();
    int leader = context.raft().leaderId();
    return switch (state) {
      case "diverged" ->
          context.raft().logFault() == LogFault.FORKED
              ? Failures.faultyLog(self, LogFault.FORKED).text()
              : "the table of node "
                  + self
                  + " differs from the leader's: "
                  + divergedHint(context);
      case "disk_full" -> context.disk.lack().map(lack -> cantWrite(self, lack)).orElse(null);
      case "heap_full" -> context.heap.problem();
      case "no_cluster" -> bootstrap.notFounded().text();
      case "contested", "superseded" -> Objects.requireNonNull(context.outOfService()).text();
      case "two_clusters" -> context.rival.warning();
      case "reverted" -> Failures.faultyLog(self, LogFault.REVERTED).text();
      case "removed" -> Failures.removed(self).text();
      case "no_leader" ->
          cutOff
              .directions()
              .map(Failed::text)
              .or(() -> MissingVoters.missing(context).map(missing -> "no quorum: " + missing))
              .orElseGet(() ->
                  "no leader: enough voters are linked"
                      + MissingVoters.silent(context)
                          .orElse(" and an election should follow at once"));
      case "no_link" ->
          "no link to the leader node "
              + leader
              + context.links.obstacle(leader).map(reason -> ": " + reason).orElse("")
              + "; it is heard by datagrams alone and only LOCAL reads are answered here";
      default -> null;
    };
  }

  /** Says what to do if two tables differ. Only a third one shows which of them is wrong. */
  static String divergedHint(NodeContext context) {
    return context.membership().size() < 3
        ? "erase nothing; with two nodes only their data shows which is right: compare the output"
            + " of ralectrl DB keys --values FILE"
        : "compare state_hash in the STATUS of all nodes; then stop raled on the odd one and move"
            + " its cluster.db away and run raled --rejoin --server HOST:PORT there";
  }

  private static String cantWrite(int self, Lack lack) {
    return lack.fault()
        + ": node "
        + self
        + " can neither acknowledge writes nor vote; "
        + lack.remedy()
        + ": it then resumes by itself";
  }
}
