package org.rale.replica.node;

import java.util.List;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Member;
import org.rale.raft.Payload;

/**
 * Brings the table to the newest format that all members know.
 *
 * <p>A new table begins at format 1, and a stored one may have any format. All nodes must change it
 * at the same index (S-20), so a leader appends the change before any other command of its term.
 * For format 5 it does not wait for a member that is down, because every release that can link to
 * this one knows that format. Format 6 waits until the link of every member shows that it knows it.
 */
public final class TableFormat {
  /** With an origin, it would open a session, and the store would count as used (S-22). */
  private static final StoreCommand TO_5 = new StoreCommand.Advance(Origin.NONE, 0);

  private static final StoreCommand TO_6 = new StoreCommand.AllowLeaseKinds();

  private final NodeContext context;
  private long proposedInTerm;
  private int proposed;
  private boolean staysAt5;

  TableFormat(NodeContext context) {
    this.context = context;
  }

  /**
   * Whether this node has applied format 5 or a later one. Until then, a later leader may still
   * discard the change.
   */
  public boolean hasFormat5() {
    return context.store().format() >= StoreCodec.FORMAT_5;
  }

  /** Whether the table has kinds of leases by the time that a command appended now is applied. */
  public boolean allowsLeaseKinds() {
    return expected() >= StoreCodec.LEASE_KINDS_FORMAT;
  }

  /** For a node whose links do not show what its peers know. */
  public void stayAt5() {
    staysAt5 = true;
  }

  private int expected() {
    int applied = context.store().format();
    return proposedInTerm == context.raft().term() ? Math.max(applied, proposed) : applied;
  }

  /**
   * Proposes the change if this node leads, once in a term. If Raft can't take it now, it takes no
   * other command either.
   */
  public void raise() {
    if (allowsLeaseKinds() || context.raft().refusal() != null) {
      return;
    }
    if (!staysAt5 && allKnowLeaseKinds()) {
      propose(TO_6);
    } else if (expected() < StoreCodec.FORMAT_5) {
      propose(TO_5);
    }
  }

  private void propose(StoreCommand change) {
    proposedInTerm = context.raft().term();
    proposed = StoreCodec.formatOf(change);
    context.proposeOwn(change);
  }

  // BESIDE-0.9: a node that is being added or told of its removal gets entries too.
  private boolean allKnowLeaseKinds() {
    if (context.links.anyLacksReserve()) {
      return false;
    }
    for (Member member : context.membership().members()) {
      if (member.id() != context.nodeId() && !context.links.isUp(member.id())) {
        return false;
      }
    }
    return true;
  }

  /** Whether this is a command that {@link #raise} proposes. */
  static boolean isRaisedBy(Payload.Command command) {
    return List.of(StoreCodec.encode(TO_5), StoreCodec.encode(TO_6)).contains(command.bytes());
  }
}
