package org.rale.raft;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.IntToLongFunction;

/**
 * The members of the cluster, sorted by id.
 *
 * <p>Two successive memberships differ in at most one voter, so any majority of one overlaps any
 * majority of the other (dissertation, section 4.1).
 */
public record Membership(List<Member> members) {
  /** The most members a cluster may have. */
  public static final int MAX_MEMBERS = 64;

  /** The membership of a node that is in no cluster. */
  public static final Membership NONE = new Membership(List.of());

  public Membership {
    members = members.stream().sorted(Comparator.comparingInt(Member::id)).toList();
    for (int i = 1; i < members.size(); i++) {
      if (members.get(i - 1).id() == members.get(i).id()) {
        throw new IllegalArgumentException("duplicate member " + members.get(i).id());
      }
    }
    if (members.size() > MAX_MEMBERS) {
      throw new IllegalArgumentException(members.size() + " members, at most " + MAX_MEMBERS);
    }
  }

  public boolean isEmpty() {
    return members.isEmpty();
  }

  public int size() {
    return members.size();
  }

  public Optional<Member> member(int id) {
    for (Member member : members) {
      if (member.id() == id) {
        return Optional.of(member);
      }
    }
    return Optional.empty();
  }

  public boolean contains(int id) {
    return member(id).isPresent();
  }

  public boolean isVoter(int id) {
    return member(id).map(Member::voter).orElse(false);
  }

  /**
   * Whether the node is a voter with this disk.
   *
   * @param incarnation of the disk; {@link Raft#ANY_INCARNATION} matches every disk
   */
  boolean isVoter(int id, long incarnation) {
    return member(id)
        .filter(Member::voter)
        .filter(
            member -> incarnation == Raft.ANY_INCARNATION || member.incarnation() == incarnation)
        .isPresent();
  }

  public List<Integer> voters() {
    List<Integer> voters = new ArrayList<>(members.size());
    for (Member member : members) {
      if (member.voter()) {
        voters.add(member.id());
      }
    }
    return Collections.unmodifiableList(voters);
  }

  /** Returns how many voters make a majority. */
  public int quorum() {
    int voters = 0;
    for (Member member : members) {
      if (member.voter()) {
        voters++;
      }
    }
    return voters / 2 + 1;
  }

  /**
   * Returns the highest number that a majority of the voters has reached; 0 without voters.
   *
   * @param progress the number that a voter has reached, by its id
   */
  long reachedByQuorum(IntToLongFunction progress) {
    long[] reached = new long[members.size()];
    int voters = 0;
    for (Member member : members) {
      if (member.voter()) {
        reached[voters++] = progress.applyAsLong(member.id());
      }
    }
    Arrays.sort(reached, 0, voters);
    return voters == 0 ? 0 : reached[voters - quorum()];
  }

  /**
   * Returns this membership with the member added, or replaced if there is one with the same id.
   */
  public Membership with(Member member) {
    List<Member> next = new ArrayList<>(without(member.id()).members);
    next.add(member);
    return new Membership(next);
  }

  public Membership without(int id) {
    return new Membership(members.stream().filter(member -> member.id() != id).toList());
  }
}
