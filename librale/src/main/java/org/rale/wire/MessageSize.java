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
    return FIXED + variablePart(message);
  }

  private static long variablePart(PeerMessage message) {
    return switch (message) {
      case PeerMessage.Raft raft -> of(raft.message());
      case PeerMessage.Forward forward -> forward.request().bytes();
      case PeerMessage.ForwardReply reply -> of(reply.response());
      case PeerMessage.Leases leases -> LeaseCodec.listBytes(leases.message());
      case PeerMessage.Capacities capacities -> (long) PER_CAPACITY * capacities.nodes().size();
      case PeerMessage.Locations locations ->
          PER_NODE * (1L + locations.asked().size() + locations.reached().size());
      case PeerMessage.Moves moves -> (long) PER_NODE * moves.moves().size();
      case PeerMessage.History history ->
          PER_NODE * (1L + history.moves().size() + history.denied().size())
              + 2L * Long.BYTES * history.log().terms().size();
      case PeerMessage.Duplicate _ -> PER_NODE;
      case PeerMessage.Members members -> (long) PER_NODE * members.membership().size();
      case PeerMessage.ForwardLost _,
          PeerMessage.StateDigest _,
          PeerMessage.Call _,
          PeerMessage.Parting _,
          PeerMessage.KeepAlive _ ->
          0;
    };
  }

  private static long of(Message message) {
    return switch (message) {
      case Message.AppendRequest append -> {
        long size = 0;
        for (Entry entry : append.entries()) {
          size += PER_ENTRY + of(entry.payload());
        }
        yield size;
      }
      case Message.SnapshotPiece piece ->
          piece.data().length() + (long) PER_NODE * piece.meta().membership().size();
      case Message.AppendResponse _,
          Message.Heartbeat _,
          Message.HeartbeatResponse _,
          Message.ReadIndexRequest _,
          Message.ReadIndexResponse _,
          Message.SnapshotResponse _,
          Message.PreVoteRequest _,
          Message.PreVoteResponse _,
          Message.VoteRequest _,
          Message.VoteResponse _,
          Message.TimeoutNow _,
          Message.Syncing _,
          Message.Paused _ ->
          0;
    };
  }

  private static long of(Payload payload) {
    return switch (payload) {
      case Payload.Command command -> command.bytes().length();
      case Payload.Members members -> (long) PER_NODE * members.membership().size();
      case Payload.Empty _ -> 0;
    };
  }

  private static long of(Response response) {
    return switch (response) {
      case Response.Stored _,
          Response.Deleted _,
          Response.Compacted _,
          Response.LeaseGranted _,
          Response.LeaseKept _,
          Response.LeaseRevoked _,
          Response.Added _,
          Response.Removed _,
          Response.Transferred _,
          Response.Pong _,
          Response.Stopping _ ->
          0;
      case Response.Value value -> value.value().length();
      case Response.KeyList list -> lengths(list.keys());
      case Response.Txn txn -> of(txn);
      case Response.NestedTxn txn -> of(txn.result());
      case Response.LeaseTime time -> lengths(time.keys());
      case Response.Nodes nodes -> (long) PER_NODE * nodes.nodes().size();
      case Response.StatusReport report -> (long) FIXED * report.fields().size();
      case Response.Failed failed -> failed.text().length();
      // These are never forwarded; see ResponseCodec.
      case Response.Events _,
          Response.Leader _,
          Response.LeaseList _,
          Response.BackupBegun _,
          Response.BackupPart _,
          Response.Moved _,
          Response.Probed _ ->
          0;
    };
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
    return PER_ENTRY
        + switch (result) {
          case StepResult.Branch branch ->
              branch.results().stream().mapToLong(MessageSize::of).sum();
          case StepResult.Stored(StepResult.KeyItem previous) ->
              previous == null ? 0 : PER_ROW + previous.bytes();
          case StepResult.Found found -> rows(found.items());
          case StepResult.Deleted deleted -> rows(deleted.previous());
        };
  }

  private static long rows(List<StepResult.KeyItem> rows) {
    return rows.stream().mapToLong(row -> PER_ROW + row.bytes()).sum();
  }

  private static long lengths(List<Bytes> keys) {
    long size = 0;
    for (Bytes key : keys) {
      size += 4 + key.length();
    }
    return size;
  }
}
