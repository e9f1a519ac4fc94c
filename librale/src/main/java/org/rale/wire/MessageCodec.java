package org.rale.wire;

import java.util.ArrayList;
import java.util.List;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.MalformedException;
import org.rale.raft.Denial;
import org.rale.raft.Entry;
import org.rale.raft.Message;
import org.rale.raft.Message.AppendRequest;
import org.rale.raft.Message.AppendResponse;
import org.rale.raft.Message.Heartbeat;
import org.rale.raft.Message.HeartbeatResponse;
import org.rale.raft.Message.Paused;
import org.rale.raft.Message.PreVoteRequest;
import org.rale.raft.Message.PreVoteResponse;
import org.rale.raft.Message.ReadIndexRequest;
import org.rale.raft.Message.ReadIndexResponse;
import org.rale.raft.Message.SnapshotPiece;
import org.rale.raft.Message.SnapshotResponse;
import org.rale.raft.Message.Syncing;
import org.rale.raft.Message.TimeoutNow;
import org.rale.raft.Message.VoteRequest;
import org.rale.raft.Message.VoteResponse;

/**
 * Encodes and decodes the consensus messages: u8 kind, u64 term, then the fields in the order of
 * the record. The package documentation lists them.
 */
final class MessageCodec {
  private static final int PRE_VOTE_REQUEST = 1;
  private static final int PRE_VOTE_RESPONSE = 2;
  private static final int VOTE_REQUEST = 3;
  private static final int VOTE_RESPONSE = 4;
  private static final int HEARTBEAT = 5;
  private static final int HEARTBEAT_RESPONSE = 6;
  private static final int APPEND_REQUEST = 7;
  private static final int APPEND_RESPONSE = 8;
  private static final int SNAPSHOT_PIECE = 9;
  private static final int SNAPSHOT_RESPONSE = 10;
  private static final int TIMEOUT_NOW = 11;
  private static final int READ_INDEX_REQUEST = 12;
  private static final int READ_INDEX_RESPONSE = 13;
  private static final int SYNCING = 14;
  private static final int PAUSED = 15;

  /** The minimum length of an entry: version, index, term and kind. */
  private static final int MIN_ENTRY_BYTES = 1 + 8 + 8 + 1;

  private static final WireCodes<Denial> DENIALS =
      new WireCodes<>(
          "a denial",
          List.of(
              Denial.NONE,
              Denial.OLD_TERM,
              Denial.VOTED_OTHER,
              Denial.LOG_BEHIND,
              Denial.LEADER_HEARD,
              Denial.NOT_MEMBER));

  private MessageCodec() {}

  static void write(ByteWriter out, Message message) {
    switch (message) {
      case AppendRequest append -> writeAppend(begin(out, APPEND_REQUEST, append), append);
      case AppendResponse answer ->
          begin(out, APPEND_RESPONSE, answer)
              .i64(answer.sequence())
              .bool(answer.accepted())
              .i64(answer.index())
              .i64(answer.hintIndex())
              .i64(answer.hintTerm())
              .i64(answer.lastIndex());
      case Heartbeat(_, long commit, long round, long number) ->
          begin(out, HEARTBEAT, message).i64(commit).i64(round).i64(number);
      case HeartbeatResponse(_, long round, int loss) ->
          begin(out, HEARTBEAT_RESPONSE, message).i64(round).i32(loss);
      case ReadIndexRequest(_, long id) -> begin(out, READ_INDEX_REQUEST, message).i64(id);
      case ReadIndexResponse(_, long id, long index) ->
          begin(out, READ_INDEX_RESPONSE, message).i64(id).i64(index);
      case SnapshotPiece piece -> {
        EntryCodec.writeSnapshotMeta(begin(out, SNAPSHOT_PIECE, piece), piece.meta());
        out.i32(piece.piece()).bool(piece.last()).i64(piece.hash()).bytes(piece.data());
      }
      case SnapshotResponse(_, long index, int nextPiece, boolean installed) ->
          begin(out, SNAPSHOT_RESPONSE, message).i64(index).i32(nextPiece).bool(installed);
      case Syncing _ -> begin(out, SYNCING, message);
      case Paused(_, int ms) -> begin(out, PAUSED, message).i32(ms);
      case PreVoteRequest(_, long campaignTerm, long lastIndex, long lastTerm) ->
          begin(out, PRE_VOTE_REQUEST, message).i64(campaignTerm).i64(lastIndex).i64(lastTerm);
      case PreVoteResponse(_, long campaignTerm, Denial denial) ->
          DENIALS.write(begin(out, PRE_VOTE_RESPONSE, message).i64(campaignTerm), denial);
      case VoteRequest request ->
          begin(out, VOTE_REQUEST, request)
              .i64(request.lastIndex())
              .i64(request.lastTerm())
              .bool(request.transfer())
              .i64(request.incarnation());
      case VoteResponse(_, Denial denial, long incarnation) -> {
        DENIALS.write(begin(out, VOTE_RESPONSE, message), denial);
        out.i64(incarnation);
      }
      case TimeoutNow _ -> begin(out, TIMEOUT_NOW, message);
    }
  }

  static Message read(ByteReader in) throws MalformedException {
    int kind = in.u8();
    long term = in.readPosition();
    return switch (kind) {
      case PRE_VOTE_REQUEST ->
          new PreVoteRequest(term, in.readPosition(), in.readPosition(), in.readPosition());
      case PRE_VOTE_RESPONSE -> new PreVoteResponse(term, in.readPosition(), DENIALS.read(in));
      case VOTE_REQUEST ->
          new VoteRequest(term, in.readPosition(), in.readPosition(), in.bool(), in.i64());
      case VOTE_RESPONSE -> new VoteResponse(term, DENIALS.read(in), in.i64());
      case HEARTBEAT ->
          new Heartbeat(term, in.readPosition(), in.readPosition(), in.readPosition());
      case HEARTBEAT_RESPONSE -> new HeartbeatResponse(term, in.readPosition(), readLoss(in));
      case APPEND_REQUEST -> readAppend(term, in);
      case APPEND_RESPONSE ->
          new AppendResponse(
              term,
              in.readPosition(),
              in.bool(),
              in.readPosition(),
              in.readPosition(),
              in.readPosition(),
              in.readPosition());
      case SNAPSHOT_PIECE ->
          new SnapshotPiece(
              term,
              EntryCodec.readSnapshotMeta(in),
              in.count(Integer.MAX_VALUE),
              in.bool(),
              in.i64(),
              in.bytes(LinkCodec.MAX_PAYLOAD_BYTES));
      case SNAPSHOT_RESPONSE ->
          new SnapshotResponse(term, in.readPosition(), in.count(Integer.MAX_VALUE), in.bool());
      case TIMEOUT_NOW -> new TimeoutNow(term);
      case READ_INDEX_REQUEST -> new ReadIndexRequest(term, in.i64());
      case READ_INDEX_RESPONSE -> new ReadIndexResponse(term, in.i64(), readIndex(in));
      case SYNCING -> new Syncing(term);
      case PAUSED -> new Paused(term, in.count(Integer.MAX_VALUE));
      default -> throw new MalformedException("a message of unknown kind " + kind);
    };
  }

  private static ByteWriter begin(ByteWriter out, int kind, Message message) {
    return out.u8(kind).i64(message.term());
  }

  private static void writeAppend(ByteWriter out, AppendRequest append) {
    out.i64(append.sequence())
        .i64(append.prevIndex())
        .i64(append.prevTerm())
        .i64(append.commit())
        .i32(append.entries().size());
    for (Entry entry : append.entries()) {
      EntryCodec.writeEntry(out, entry);
    }
  }

  /**
   * Reads an append request. Its entries must have consecutive indexes, terms that never fall, and
   * no term above the sender's.
   */
  private static AppendRequest readAppend(long term, ByteReader in) throws MalformedException {
    long sequence = in.readPosition();
    long prevIndex = in.readPosition();
    long prevTerm = in.readPosition();
    long commit = in.readPosition();
    int count = in.count(in.remaining() / MIN_ENTRY_BYTES);
    List<Entry> entries = new ArrayList<>(count);
    long lastTerm = prevTerm;
    for (int i = 0; i < count; i++) {
      Entry entry = EntryCodec.readEntry(in);
      if (entry.index() - i - 1 != prevIndex || entry.term() < lastTerm || entry.term() > term) {
        throw new MalformedException(
            "entry "
                + entry.index()
                + " of term "
                + entry.term()
                + " as number "
                + (i + 1)
                + " after entry "
                + prevIndex
                + " of term "
                + prevTerm
                + " in a request of term "
                + term);
      }
      lastTerm = entry.term();
      entries.add(entry);
    }
    return new AppendRequest(term, sequence, prevIndex, prevTerm, commit, entries);
  }

  private static int readLoss(ByteReader in) throws MalformedException {
    int loss = in.i32();
    if (loss < HeartbeatResponse.LOSS_UNKNOWN || loss > HeartbeatResponse.LOSS_MAX) {
      throw new MalformedException("a loss of " + loss + " thousandths");
    }
    return loss;
  }

  private static long readIndex(ByteReader in) throws MalformedException {
    long index = in.i64();
    if (index < -1) {
      throw new MalformedException("a read index of " + index);
    }
    return index;
  }
}
