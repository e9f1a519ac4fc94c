package org.rale.wire;

import java.util.ArrayList;
import java.util.List;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.dstore.StoreLimits;
import org.rale.raft.Entry;
import org.rale.raft.HardState;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Payload;
import org.rale.raft.SnapshotMeta;
import org.rale.request.Limits;

/**
 * Encodes and decodes log entries, memberships, terms with votes, and snapshot metadata.
 *
 * <p>cluster.db and the messages between nodes use the same bytes. Each encoding begins with its
 * own version byte and determines its own length, so encoded values can follow each other without a
 * separator. Writers throw an IllegalArgumentException for a value that the reader would reject,
 * because a node must never store or send what nobody can read.
 */
public final class EntryCodec {
  /** The maximum length of an encoded command. */
  public static final int MAX_COMMAND_BYTES = StoreLimits.MAX_COMMAND_BYTES;

  private static final int VERSION = 1;

  /**
   * A char takes at most three bytes in UTF-8. (A surrogate pair, which is two chars, takes four.)
   */
  private static final int MAX_NAME_BYTES = 3 * Limits.MAX_NAME_CHARS;

  static final int MAX_HOST_BYTES = 3 * Limits.MAX_HOST_CHARS;
  private static final int MAX_PORT = 65_535;

  private static final int MAX_MEMBER_BYTES =
      4 + 4 + MAX_NAME_BYTES + 4 + MAX_HOST_BYTES + 2 + 2 + 8 + 1;
  private static final int MAX_MEMBERSHIP_BYTES = 1 + 4 + Membership.MAX_MEMBERS * MAX_MEMBER_BYTES;

  /** The length of the version, index, term and kind. */
  private static final int HEAD_BYTES = 1 + 8 + 8 + 1;

  /** The maximum length of an encoded entry. */
  public static final int MAX_ENTRY_BYTES =
      HEAD_BYTES + Math.max(4 + MAX_COMMAND_BYTES, MAX_MEMBERSHIP_BYTES);

  private static final int EMPTY = 0;
  private static final int COMMAND = 1;
  private static final int MEMBERS = 2;

  private EntryCodec() {}

  public static void writeEntry(ByteWriter out, Entry entry) {
    out.u8(VERSION).i64(entry.index()).i64(entry.term());
    switch (entry.payload()) {
      case Payload.Command(Bytes command) -> {
        if (command.length() > MAX_COMMAND_BYTES) {
          throw new IllegalArgumentException("a command of " + command.length() + " bytes");
        }
        out.u8(COMMAND).bytes(command);
      }
      case Payload.Members(Membership membership) -> writeMembership(out.u8(MEMBERS), membership);
      case Payload.Empty _ -> out.u8(EMPTY);
    }
  }

  /** Returns the maximum length of the encoded entry. */
  public static long boundOf(Entry entry) {
    return switch (entry.payload()) {
      case Payload.Command(Bytes command) -> HEAD_BYTES + 4L + command.length();
      case Payload.Members(Membership membership) -> boundOfMembers(membership.size());
      case Payload.Empty _ -> HEAD_BYTES;
    };
  }

  /** Returns the same number as {@link #boundOf(Entry)}, for an entry that is already encoded. */
  public static long boundOf(ByteReader in) throws MalformedException {
    int length = in.remaining();
    in.u8();
    in.i64();
    in.i64();
    if (in.u8() != MEMBERS) {
      return length;
    }
    in.u8();
    return boundOfMembers(in.i32());
  }

  private static long boundOfMembers(int count) {
    return HEAD_BYTES + 1 + 4 + (long) count * MAX_MEMBER_BYTES;
  }

  public static Entry readEntry(ByteReader in) throws MalformedException {
    checkVersion(in, "a log entry");
    long index = in.readPosition();
    long term = in.readPosition();
    if (index < 1 || term < 1) {
      throw new MalformedException("a log entry of index " + index + " and term " + term);
    }
    int kind = in.u8();
    Payload payload =
        switch (kind) {
          case EMPTY -> new Payload.Empty();
          case COMMAND -> new Payload.Command(in.bytes(MAX_COMMAND_BYTES));
          case MEMBERS -> new Payload.Members(readMembership(in));
          default -> throw new MalformedException("a log entry of unknown kind " + kind);
        };
    return new Entry(index, term, payload);
  }

  public static void writeMembership(ByteWriter out, Membership membership) {
    out.u8(VERSION).i32(membership.size());
    for (Member member : membership.members()) {
      writeMember(out, member);
    }
  }

  public static Membership readMembership(ByteReader in) throws MalformedException {
    checkVersion(in, "a membership");
    int count = in.count(Membership.MAX_MEMBERS);
    List<Member> members = new ArrayList<>(count);
    int before = 0;
    for (int i = 0; i < count; i++) {
      Member member = readMember(in);
      // Members are ordered by id, so that a membership has only one encoding.
      if (member.id() <= before) {
        throw new MalformedException("member " + member.id() + " after member " + before);
      }
      before = member.id();
      members.add(member);
    }
    return new Membership(members);
  }

  public static void writeHardState(ByteWriter out, HardState hardState) {
    require(hardState.term() >= 0, "term " + hardState.term());
    require(
        hardState.votedFor() >= 0 && hardState.votedFor() <= Limits.MAX_NODE_ID,
        "a vote for node " + hardState.votedFor());
    out.u8(VERSION).i64(hardState.term()).i32(hardState.votedFor());
  }

  public static HardState readHardState(ByteReader in) throws MalformedException {
    checkVersion(in, "a term and vote");
    return new HardState(in.readPosition(), in.count(Limits.MAX_NODE_ID));
  }

  public static void writeSnapshotMeta(ByteWriter out, SnapshotMeta meta) {
    require(
        meta.index() >= 0 && meta.term() >= 0,
        "a snapshot at index " + meta.index() + " of term " + meta.term());
    out.u8(VERSION).i64(meta.index()).i64(meta.term());
    writeMembership(out, meta.membership());
  }

  public static SnapshotMeta readSnapshotMeta(ByteReader in) throws MalformedException {
    checkVersion(in, "a snapshot position");
    return new SnapshotMeta(in.readPosition(), in.readPosition(), readMembership(in));
  }

  private static void writeMember(ByteWriter out, Member member) {
    Bytes name = Bytes.utf8(member.name());
    Bytes host = Bytes.utf8(member.host());
    require(member.id() >= 1 && member.id() <= Limits.MAX_NODE_ID, "member " + member.id());
    require(name.length() <= MAX_NAME_BYTES, "a name of " + name.length() + " bytes");
    require(host.length() <= MAX_HOST_BYTES, "a host name of " + host.length() + " bytes");
    require(isPort(member.ralePort()), "rale port " + member.ralePort());
    require(isPort(member.dstorePort()), "dstore port " + member.dstorePort());
    out.i32(member.id()).bytes(name).bytes(host);
    out.u16(member.ralePort()).u16(member.dstorePort());
    out.i64(member.incarnation()).bool(member.voter());
  }

  private static Member readMember(ByteReader in) throws MalformedException {
    int id = in.count(Limits.MAX_NODE_ID);
    if (id == 0) {
      throw new MalformedException("a member with id 0");
    }
    return new Member(
        id,
        in.text(MAX_NAME_BYTES),
        in.text(MAX_HOST_BYTES),
        in.u16(),
        in.u16(),
        in.i64(),
        in.bool());
  }

  private static boolean isPort(int port) {
    return port >= 0 && port <= MAX_PORT;
  }

  private static void checkVersion(ByteReader in, String what) throws MalformedException {
    int version = in.u8();
    if (version != VERSION) {
      throw new MalformedException(
          what + " of version " + version + ", this program reads version " + VERSION);
    }
  }

  private static void require(boolean good, String what) {
    if (!good) {
      throw new IllegalArgumentException(what);
    }
  }
}
