package org.rale.sim;

import java.util.Map;
import java.util.WeakHashMap;
import org.rale.raft.Membership;
import org.rale.raft.SnapshotMeta;

/** A snapshot names the members that were in force at its index (S-09). */
final class SnapshotMembers {
  private final Map<NodeProcess, SnapshotMeta> seen = new WeakHashMap<>();

  void look(NodeProcess process, AppliedLog applied) {
    SnapshotMeta meta = process.expectedLog().snapshotMeta();
    if (meta.equals(seen.put(process, meta)) || meta.index() == 0) {
      return;
    }
    Membership members = applied.membershipAt(meta.index());
    if (!members.equals(meta.membership())) {
      throw new SimFailure(
          "node " + process.id() + " has a snapshot " + meta + ", where in force is " + members);
    }
  }
}
