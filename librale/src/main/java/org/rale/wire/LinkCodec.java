package org.rale.wire;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.MalformedException;
import org.rale.request.Limits;
import org.rale.wire.PeerMessage.Call;
import org.rale.wire.PeerMessage.Capacities;
import org.rale.wire.PeerMessage.Duplicate;
import org.rale.wire.PeerMessage.Forward;
import org.rale.wire.PeerMessage.ForwardLost;
import org.rale.wire.PeerMessage.ForwardReply;
import org.rale.wire.PeerMessage.History;
import org.rale.wire.PeerMessage.KeepAlive;
import org.rale.wire.PeerMessage.Leases;
import org.rale.wire.PeerMessage.Locations;
import org.rale.wire.PeerMessage.Members;
import org.rale.wire.PeerMessage.Moves;
import org.rale.wire.PeerMessage.Parting;
import org.rale.wire.PeerMessage.Raft;
import org.rale.wire.PeerMessage.StateDigest;

/**
 * Encodes and decodes the messages on a link, after the handshake ({@link HandshakeCodec}). Each
 * message is one frame. A receiver calls {@link #wanted} until that many bytes are available, and
 * then passes them to {@link #decode}.
 */
public final class LinkCodec {
  /**
   * The maximum length of a frame's payload. The longest message is the reply to KEYS, with {@link
   * Limits#MAX_KEYS} keys of maximum length. Append requests are much shorter, with at most 1 MiB
   * of entries or one entry of maximum length ({@link EntryCodec#MAX_ENTRY_BYTES}), and so are
   * pieces of a snapshot.
   */
  public static final int MAX_PAYLOAD_BYTES = Limits.MAX_KEYS * (4 + Limits.MAX_KEY_BYTES) + 1024;

  /** The maximum length of a frame, with header and checksum. */
  public static final int MAX_FRAME_BYTES =
      Frame.HEADER_BYTES + MAX_PAYLOAD_BYTES + Frame.CHECKSUM_BYTES;

  private static final int RAFT = 4;
  private static final int FORWARD_REPLY = 6;
  private static final int STATE_DIGEST = 7;
  private static final int KEEP_ALIVE = 8;
  private static final int PARTING = 9;
  private static final int FORWARD_LOST = 10;
  private static final int MEMBERS = 11;
  private static final int FORWARD = 13;
  private static final int LEASES = 14;
  private static final int CAPACITIES = 15;
  private static final int LOCATIONS = 16;
  private static final int MOVES = 17;
  private static final int DUPLICATE = 18;
  private static final int CALL = 19;
  private static final int HISTORY = 20;

  private static final List<History.Path> PATHS =
      List.of(History.Path.LINK, History.Path.ANSWER, History.Path.CALL);

  private LinkCodec() {}

  /** Appends the encoded message to the writer. */
  public static void encode(PeerMessage message, ByteWriter out) {
    int start = out.size();
    switch (message) {
      case Raft raft -> MessageCodec.write(Frame.begin(out, RAFT), raft.message());
      case Forward forward -> {
        Frame.begin(out, FORWARD).i64(forward.id()).i64(forward.connection()).i64(forward.after());
        RequestCodec.write(out.i32(forward.timeoutMs()), forward.request());
      }
      case ForwardReply reply ->
          ResponseCodec.write(Frame.begin(out, FORWARD_REPLY).i64(reply.id()), reply.response());
      case ForwardLost(long id) -> Frame.begin(out, FORWARD_LOST).i64(id);
      case Leases leases -> LeaseCodec.write(Frame.begin(out, LEASES), leases.message());
      case StateDigest(long index, long hash) ->
          Frame.begin(out, STATE_DIGEST).i64(index).i64(hash);
      case KeepAlive(boolean answer) -> Frame.begin(out, KEEP_ALIVE).bool(answer);
      case Members members -> {
        Frame.begin(out, MEMBERS).i64(members.index()).i64(members.term());
        EntryCodec.writeMembership(out, members.membership());
      }
      case Capacities(List<Capacity> nodes) -> {
        Frame.begin(out, CAPACITIES).i32(nodes.size());
        for (Capacity node : nodes) {
          out.i32(node.nodeId()).i64(node.incarnation());
          out.i64(node.heapBytes()).i64(node.tableBytes()).i64(node.logBytes());
        }
      }
      case Locations locations -> LocationsCodec.write(Frame.begin(out, LOCATIONS), locations);
      case Moves moves -> writeMoves(Frame.begin(out, MOVES), moves);
      case History history -> {
        writeMoves(Frame.begin(out, HISTORY).i32(PATHS.indexOf(history.path())), history.report());
        LocationsCodec.write(out, Objects.requireNonNull(history.runsAt()));
        history.log().write(out);
        CompletedMove.writeAll(out, history.denied());
        out.bool(history.hasLeader()).bool(history.stopped());
      }
      case Duplicate duplicate ->
          LocationsCodec.write(
              Frame.begin(out, DUPLICATE).i64(duplicate.incarnation()), duplicate.original());
      case Call(Call.Purpose purpose) ->
          Frame.begin(out, CALL).bool(purpose == Call.Purpose.MEMBER_OF_WORKING_CLUSTER);
      case Parting(Handshake.Refusal refusal, String reason) ->
          WireText.write(Frame.begin(out, PARTING).u8(HandshakeCodec.code(refusal)), reason);
    }
    Frame.end(out, start, MAX_PAYLOAD_BYTES);
  }

  /**
   * Returns how many bytes the frame at the offset needs, as far as that is known yet. If fewer are
   * available, wait for more and ask again. If as many are available, pass them to {@link #decode}.
   *
   * @throws MalformedException if the frame claims to be longer than any frame may be
   */
  public static int wanted(byte[] array, int offset, int available) throws MalformedException {
    return Frame.wanted(array, offset, available, MAX_PAYLOAD_BYTES);
  }

  /** Decodes a complete frame, whose length is the one that {@link #wanted} returned. */
  public static PeerMessage decode(byte[] array, int offset, int length) throws MalformedException {
    ByteReader in = Frame.payload(array, offset, length);
    int kind = Frame.kind(array, offset);
    PeerMessage message =
        switch (kind) {
          case RAFT -> new Raft(MessageCodec.read(in));
          case FORWARD -> readForward(in);
          case FORWARD_REPLY -> new ForwardReply(in.i64(), ResponseCodec.read(in));
          case FORWARD_LOST -> new ForwardLost(in.i64());
          case LEASES -> new Leases(LeaseCodec.read(in));
          case STATE_DIGEST -> new StateDigest(in.readPosition(), in.i64());
          case KEEP_ALIVE -> new KeepAlive(in.bool());
          case MEMBERS ->
              new Members(in.readPosition(), in.readPosition(), EntryCodec.readMembership(in));
          case CAPACITIES -> readCapacities(in);
          case LOCATIONS -> LocationsCodec.read(in);
          case MOVES -> readMoves(in);
          case HISTORY ->
              new History(
                  PATHS.get(in.count(PATHS.size() - 1)),
                  readMoves(in),
                  LocationsCodec.location(in),
                  LogSummary.read(in),
                  CompletedMove.readAll(in),
                  in.bool(),
                  in.bool());
          case DUPLICATE -> new Duplicate(in.i64(), LocationsCodec.location(in));
          case CALL ->
              new Call(in.bool() ? Call.Purpose.MEMBER_OF_WORKING_CLUSTER : Call.Purpose.ADD);
          case PARTING -> new Parting(HandshakeCodec.refusal(in), WireText.read(in));
          default -> throw new MalformedException("a frame of unknown kind " + kind);
        };
    in.finish();
    return message;
  }

  private static void writeMoves(ByteWriter out, Moves moves) {
    CompletedMove.writeAll(out.i64(moves.ownIndex()).bool(moves.wantsReply()), moves.moves());
  }

  private static Moves readMoves(ByteReader in) throws MalformedException {
    return new Moves(in.readPosition(), in.bool(), CompletedMove.readAll(in));
  }

  private static Capacities readCapacities(ByteReader in) throws MalformedException {
    List<Capacity> nodes = new ArrayList<>();
    for (int left = in.count(Capacities.MAX_NODES); left > 0; left--) {
      nodes.add(
          new Capacity(
              in.count(Integer.MAX_VALUE),
              in.i64(),
              in.readPosition(),
              in.readPosition(),
              in.readPosition()));
    }
    return new Capacities(nodes);
  }

  private static Forward readForward(ByteReader in) throws MalformedException {
    long id = in.i64();
    long connection = in.i64();
    if (connection <= 0) {
      throw new MalformedException("a connection has the number " + connection);
    }
    return new Forward(
        id, connection, in.readPosition(), in.count(Integer.MAX_VALUE), RequestCodec.read(in));
  }
}
