package org.rale.wire;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.MalformedException;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raft.Membership;

/**
 * A change of a member's address that is committed, and that the moved disk has stored. Any disk of
 * the same incarnation that lacks it was left behind (S-24).
 *
 * @param index a committed log index at which the member is at the new address; a later move has a
 *     higher one
 */
public record CompletedMove(int nodeId, long incarnation, long index, Location to) {
  /** The length of the longest list: all members, and a node that is not one of them. */
  public static final int MAX_LISTED = Membership.MAX_MEMBERS + 1;

  /** Whether this is a move of the node's disk, or of a copy of it. */
  public boolean concerns(Identity node) {
    return nodeId == node.nodeId() && incarnation == node.incarnation();
  }

  /** The member that has the moved disk, or a copy of it. */
  public Optional<Member> memberIn(Membership members) {
    return members.member(nodeId).filter(member -> member.incarnation() == incarnation);
  }

  /** Encodes at most {@link #MAX_LISTED} moves, for a link or a file. */
  public static void writeAll(ByteWriter out, List<CompletedMove> moves) {
    out.i32(moves.size());
    for (CompletedMove move : moves) {
      LocationsCodec.write(out.i32(move.nodeId).i64(move.incarnation).i64(move.index), move.to);
    }
  }

  /** Decodes the output of {@link #writeAll}. */
  public static List<CompletedMove> readAll(ByteReader in) throws MalformedException {
    List<CompletedMove> moves = new ArrayList<>();
    for (int left = in.count(MAX_LISTED); left > 0; left--) {
      moves.add(
          new CompletedMove(
              IdentityCodec.nodeId(in), in.i64(), in.readPosition(), LocationsCodec.location(in)));
    }
    return moves;
  }
}
