package org.rale.replica.node;

import org.rale.dstore.Origin;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Payload;

/**
 * Brings the table to the current format.
 *
 * <p>A new table begins at format 1, and a stored one may have any format. All nodes must change it
 * at the same index (S-20), so a leader appends {@link StoreCommand.Advance} before any other
 * command of its term. It does not wait for a member that is down, because every release that can
 * link to this one knows the format.
 */
public final class TableFormat {
  /** With an origin, it would open a session, and the store would count as used (S-22). */
  private static final StoreCommand ADVANCE = new StoreCommand.Advance(Origin.NONE, 0);

  private final NodeContext context;
  private long raisedInTerm;

  TableFormat(NodeContext context) {
    this.context = context;
  }

  /** Whether this node has applied the change. Until then, a later leader may still discard it. */
  public boolean isCurrent() {
    return context.store().format() >= StoreCodec.FORMAT_5;
  }

  /**
   * Proposes the change if this node leads, once in a term. If Raft can't take it now, it takes no
   * other command either.
   */
  public void raise() {
    if (!isCurrent() && raisedInTerm != context.raft().term() && context.raft().refusal() == null) {
      raisedInTerm = context.raft().term();
      context.proposeOwn(ADVANCE);
    }
  }

  /** Whether this is the command that {@link #raise} proposes. */
  static boolean isRaisedBy(Payload.Command command) {
    return command.bytes().equals(StoreCodec.encode(ADVANCE));
  }
}
