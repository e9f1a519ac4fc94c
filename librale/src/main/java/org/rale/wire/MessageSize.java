package org.rale.wire;

import java.util.List;
import org.rale.bytes.Bytes;
import org.rale.dstore.StepResult;
import org.rale.dstore.TxnResult;
import org.rale.raft.Entry;
import org.rale.raft.Message;
import org.rale.raft.Payload;
import org.rale.request.Response;

/**
 * Estimates how many bytes a message takes, on the network and in memory. The limits on queued
 * messages use it (S-16).
 *
 * <p>The estimate is cheap and never much too low: it counts everything that a client can make
 * long, and adds a constant for the rest.
 */
public final class MessageSize {
  private static final int FIXED = 128;
  private static final int PER_ENTRY = 32;
  private static final int PER_ROW = 40;
  private static final int PER_CAPACITY = 48;

  /** The size of a member or node: some numbers, a name and a host. */
  private static final int PER_NODE = 384;

  private MessageSize() {}

  public static long of(PeerMessage message) {
    if (message instanceof PeerMessage.Raft raft) {
      return FIXED + of(raft.message());
    }
    if (message instanceof PeerMessage.Forward forward) {
      return FIXED + forward.request().bytes();
    }
    if (message instanceof PeerMessage.ForwardReply reply) {
      return FIXED + of(reply.response());
    }
    if (message instanceof PeerMessage.Leases leases) {
      return FIXED + LeaseCodec.listBytes(leases.message());
    }
    if (message instanceof PeerMessage.Capacities capacities) {
      return FIXED + (long) PER_CAPACITY * capacities.nodes().size();
    }
    if (message instanceof PeerMessage.Locations locations) {
      return FIXED + PER_NODE * (1L + locations.asked().size() + locations.reached().size());
    }
    if (message instanceof PeerMessage.Moves moves) {
      return FIXED + (long) PER_NODE * moves.moves().size();
    }
    if (message instanceof PeerMessage.History history) {
      return FIXED
          + PER_NODE * (1L + history.moves().size() + history.denied().size())
          + 2L * Long.BYTES * history.log().terms().size();
    }
    if (message instanceof PeerMessage.Duplicate) {
      return FIXED + PER_NODE;
    }
    if (message instanceof PeerMessage.Members members) {
      return FIXED + (long) PER_NODE * members.membership().size();
    }
    return FIXED;
  }

  private static long of(Message message) {
    if (message instanceof Message.AppendRequest append) {
      long size = 0;
      for (Entry entry : append.entries()) {
        size += PER_ENTRY + of(entry.payload());
      }
      return size;
    }
    if (message instanceof Message.SnapshotPiece piece) {
      return piece.data().length() + (long) PER_NODE * piece.meta().membership().size();
    }
    return 0;
  }

  private static long of(Payload payload) {
    if (payload instanceof Payload.Command command) {
      return command.bytes().length();
    }
    return payload instanceof Payload.Members members
        ? (long) PER_NODE * members.membership().size()
        : 0;
  }

  private static long of(Response response) {
    if (response instanceof Response.Value value) {
      return value.value().length();
    }
    if (response instanceof Response.KeyList list) {
      return lengths(list.keys());
    }
    if (response instanceof Response.Txn txn) {
      return of(txn);
    }
    if (response instanceof Response.NestedTxn txn) {
      return of(txn.result());
    }
    if (response instanceof Response.LeaseTime time) {
      return lengths(time.keys());
    }
    if (response instanceof Response.Nodes nodes) {
      return (long) PER_NODE * nodes.nodes().size();
    }
    if (response instanceof Response.StatusReport report) {
      return (long) FIXED * report.fields().size();
    }
    return response instanceof Response.Failed failed ? failed.text().length() : 0;
  }

  private static long of(Response.Txn txn) {
    long size = 0;
    for (TxnResult result : txn.results()) {
      Bytes value = result instanceof TxnResult.Got got ? got.value() : null;
      size += PER_ENTRY + (value == null ? 0 : value.length());
    }
    return size;
  }

  private static long of(StepResult result) {
    if (result instanceof StepResult.Branch branch) {
      return PER_ENTRY + branch.results().stream().mapToLong(MessageSize::of).sum();
    }
    if (result instanceof StepResult.Stored stored) {
      return PER_ENTRY + (stored.previous() == null ? 0 : PER_ROW + stored.previous().bytes());
    }
    List<StepResult.KeyItem> rows =
        result instanceof StepResult.Found found
            ? found.items()
            : ((StepResult.Deleted) result).previous();
    return PER_ENTRY + rows.stream().mapToLong(row -> PER_ROW + row.bytes()).sum();
  }

  private static long lengths(List<Bytes> keys) {
    long size = 0;
    for (Bytes key : keys) {
      size += 4 + key.length();
    }
    return size;
  }
}
