package org.rale.replica.node;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.raft.Membership;

/** Describes which voters are missing when no leader can be elected. */
public final class MissingVoters {
  private MissingVoters() {}

  /** The voters that are missing; empty if enough are online, as far as this node knows. */
  public static Optional<String> missing(NodeContext context) {
    Membership members = context.membership();
    if (members.isEmpty()) {
      return Optional.of(
          "node " + context.nodeId() + " has joined a cluster but does not know its members yet");
    }
    List<Integer> online = members.voters().stream().filter(context::isOnline).sorted().toList();
    if (online.size() >= members.quorum()) {
      return Optional.empty();
    }
    String counts =
        members.quorum()
            + " of "
            + members.voters().size()
            + " voters must be online and "
            + only(online);
    return Optional.of(
        Stream.concat(
                Stream.of(counts),
                members.voters().stream()
                    .filter(voter -> !online.contains(voter))
                    .sorted()
                    .map(voter -> absence(context, voter)))
            .collect(Collectors.joining("; ")));
  }

  /**
   * The voters that are linked, but have been silent for so long that a leader would call them
   * offline; empty if there are none. The link to a suspended node breaks only after a while.
   */
  public static Optional<String> silent(NodeContext context) {
    long patienceMs = context.patience() * context.config.tickMs();
    String words =
        context.membership().voters().stream()
            .filter(voter -> voter != context.nodeId() && context.links.isUp(voter))
            .sorted()
            .map(voter -> new Silence(voter, context.out.path(voter).lastContactMs()))
            .filter(silence -> silence.ms() > patienceMs)
            .map(
                silence -> "; node " + silence.id() + " was last heard " + silence.ms() + " ms ago")
            .collect(Collectors.joining());
    return words.isEmpty() ? Optional.empty() : Optional.of(words);
  }

  private record Silence(int id, long ms) {}

  private static String only(List<Integer> online) {
    if (online.isEmpty()) {
      return "none is";
    }
    String ids = online.stream().map(String::valueOf).collect(Collectors.joining(" and "));
    return online.size() == 1 ? "only node " + ids + " is" : "only nodes " + ids + " are";
  }

  private static String absence(NodeContext context, int voter) {
    if (context.links.isUp(voter)) {
      return "node " + voter + " is linked and does not answer";
    }
    return "no link to node "
        + voter
        + context.links.obstacle(voter).map(reason -> ": " + reason).orElse("");
  }
}
