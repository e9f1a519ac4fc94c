package org.rale.raft;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Collects the answers to one request for votes or pre-votes. */
final class Ballot {
  private final int self;
  private final Map<Integer, Denial> answers = new LinkedHashMap<>();

  Ballot(int self) {
    this.self = self;
  }

  /**
   * Records an answer. A later grant replaces a refusal, because the refusal may be a late answer
   * to an earlier request. A grant is final.
   *
   * @return false if the answer changed nothing
   */
  boolean answered(int from, Denial denial) {
    Denial before = answers.get(from);
    if (before != null && (before == Denial.NONE || denial != Denial.NONE)) {
      return false;
    }
    answers.put(from, denial);
    return true;
  }

  boolean hasAnswered(int id) {
    return answers.containsKey(id);
  }

  /**
   * Whether a majority of the voters of this membership granted the request. This node counts once
   * its own vote is recorded.
   */
  boolean isWon(Membership membership) {
    return granted(membership.voters()).size() >= membership.quorum();
  }

  /** Whether so many voters have refused that the others are no majority. */
  boolean isLost(Membership membership) {
    long open =
        membership.voters().stream()
            .filter(voter -> answers.getOrDefault(voter, Denial.NONE) == Denial.NONE)
            .count();
    return open < membership.quorum();
  }

  boolean hasRefusals() {
    return count(Denial.NONE) < answers.size();
  }

  /** Returns how many nodes gave this answer. */
  long count(Denial denial) {
    return answers.values().stream().filter(denial::equals).count();
  }

  /** Returns a text for the log that names the voters that granted the request. */
  String describeGrants(Membership membership) {
    List<Integer> ids = granted(membership.voters());
    return ids.size() + " of " + membership.voters().size() + " voters (" + nodes(ids) + ")";
  }

  /** Returns a text for the log that says which other voters did not grant the request, and why. */
  String describeRefusals(Membership membership) {
    return membership.voters().stream()
        .filter(voter -> voter != self && answers.get(voter) != Denial.NONE)
        .map(voter -> "node " + voter + " " + describe(answers.get(voter)))
        .collect(Collectors.joining(", "));
  }

  private List<Integer> granted(List<Integer> voters) {
    return voters.stream().filter(voter -> answers.get(voter) == Denial.NONE).toList();
  }

  private static String nodes(List<Integer> ids) {
    String words = ids.stream().map(String::valueOf).collect(Collectors.joining(", "));
    return (ids.size() == 1 ? "node " : "nodes ") + words;
  }

  private static String describe(@Nullable Denial denial) {
    if (denial == null) {
      return "did not answer";
    }
    return switch (denial) {
      case NONE -> "granted its vote";
      case OLD_TERM -> "knows a later term";
      case VOTED_OTHER -> "voted for another node";
      case LOG_BEHIND -> "has entries that this node lacks";
      case LEADER_HEARD -> "hears a leader";
      case NOT_MEMBER -> "says that this node is not a member";
    };
  }
}
