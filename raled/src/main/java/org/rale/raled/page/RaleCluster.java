package org.rale.raled.page;

import java.util.List;
import java.util.Optional;

/**
 * The nodes of RALE. Figures are -1 if they are not known.
 *
 * @param leaderId -1 if there is no leader
 * @param leaderKnownMs for how long that has been so
 * @param bytes the size of the keys with their values
 * @param members by id; empty if the node that was asked is in no cluster
 */
record RaleCluster(
    int leaderId,
    long leaderKnownMs,
    long writesPerSecond,
    long keys,
    long bytes,
    List<Member> members) {
  static final long UNKNOWN = -1;

  RaleCluster {
    members = List.copyOf(members);
  }

  /**
   * A member. Figures are -1 if they are not known.
   *
   * @param present whether any node hears from it
   * @param state as in STATUS, such as {@code ok}, or {@link #LOST}; empty if the member did not
   *     answer
   * @param problem the problem that the member reports, or empty
   * @param lag how many log entries it lacks
   * @param rttMicros the round trip from the leader
   * @param silentMs how long ago it was last heard
   * @param page the address of its own page; empty if it has none that others can reach
   */
  record Member(
      int id,
      String name,
      String host,
      boolean voter,
      boolean present,
      String state,
      String problem,
      long lag,
      long rttMicros,
      long silentMs,
      String page) {
    /** The member's disk has forgotten what it had acknowledged, so the leader ignores it. */
    static final String LOST = "ignored";
  }

  Optional<Member> leader() {
    return members.stream().filter(member -> member.id() == leaderId).findFirst();
  }

  int voters() {
    return (int) members.stream().filter(Member::voter).count();
  }

  int votersPresent() {
    return (int) members.stream().filter(member -> member.voter() && member.present()).count();
  }

  /** How many voters have to be present. */
  int quorum() {
    return voters() / 2 + 1;
  }
}
