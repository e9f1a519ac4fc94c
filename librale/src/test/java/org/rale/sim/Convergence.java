package org.rale.sim;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.RaftStatus;
import org.rale.request.Request;
import org.rale.request.Response;

/** Checks that after the faults, every member accepts writes and all reach the same state. */
final class Convergence {
  private final World world;
  private final Operator operator;
  private final Set<Integer> wrote = new HashSet<>();

  /** Members with a write in flight. Sending more would only lengthen a slow disk's backlog. */
  private final Set<NodeProcess> asked = new HashSet<>();

  private int attempts;

  Convergence(World world, Operator operator) {
    this.world = world;
    this.operator = operator;
  }

  /** Tries a write at each member that has not done one yet. */
  void tryWrites() {
    for (Member member : world.judges.applied.membership().members()) {
      NodeProcess process = world.machine(member.id()).process();
      if (process != null && !wrote.contains(member.id()) && asked.add(process)) {
        Bytes key = Bytes.utf8("recovery" + member.id());
        Bytes value = Bytes.utf8("attempt" + ++attempts);
        process.submit(
            new Request.Change(new StoreCommand.Put(Origin.NONE, key, value)),
            1_000,
            response -> {
              asked.remove(process);
              boolean full =
                  response instanceof Response.Failed failed
                      && failed.code() == org.rale.request.ErrorCode.STORE_FULL;
              if (response instanceof Response.Stored || full) {
                wrote.add(member.id());
              }
            });
      }
    }
  }

  /** Describes what has not converged yet; null if everything has. */
  @Nullable String missing() {
    Membership members = world.judges.applied.membership();
    if (members.isEmpty()) {
      return "a cluster";
    }
    Set<List<Long>> states = new HashSet<>();
    TreeSet<Integer> silent = new TreeSet<>();
    for (Member member : members.members()) {
      NodeProcess process = world.machine(member.id()).process();
      if (process == null || operator.lostItsDisk(member)) {
        return "the removal of node " + member.id() + ", which lost its disk";
      }
      RaftStatus status = process.replica().raftStatus();
      states.add(List.of(status.appliedIndex(), process.replica().stateHash()));
      if (!wrote.contains(member.id())) {
        silent.add(member.id());
      }
    }
    if (!silent.isEmpty()) {
      return "a write at nodes " + silent;
    }
    if (world.leader() == null) {
      return "a leader";
    }
    return states.size() == 1 ? null : "one state at all members, there are " + states;
  }

  /** Describes how the membership differs from the target; null if it matches. */
  @Nullable String missingMembers() {
    List<Integer> wanted = operator.wanted();
    Membership members = world.judges.applied.membership();
    if (wanted == null || !wanted.equals(members.voters())) {
      return "the membership " + wanted + ", it is " + members;
    }
    for (int id : wanted) {
      NodeProcess process = world.machine(id).process();
      if (process == null || !process.status().membership().equals(members)) {
        return "the knowledge of " + members + " at node " + id;
      }
    }
    return null;
  }
}
