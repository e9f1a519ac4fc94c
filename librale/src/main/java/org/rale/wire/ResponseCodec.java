package org.rale.wire;

import java.util.ArrayList;
import java.util.List;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.dstore.StoreLimits;
import org.rale.request.ErrorCode;
import org.rale.request.Limits;
import org.rale.request.NodeInfo;
import org.rale.request.Response;
import org.rale.request.Response.Field;

/** Encodes and decodes the leader's replies to forwarded requests: u8 kind, then the fields. */
final class ResponseCodec {
  private static final int PONG = 1;
  private static final int STOPPING = 2;
  private static final int VALUE = 3;
  private static final int STORED = 4;
  private static final int DELETED = 5;
  private static final int KEY_LIST = 6;
  private static final int ADDED = 7;
  private static final int REMOVED = 8;
  private static final int TRANSFERRED = 9;
  private static final int NODES = 10;
  private static final int STATUS_REPORT = 11;
  private static final int FAILED = 12;
  private static final int TXN = 13;
  private static final int LEASE_GRANTED = 14;
  private static final int LEASE_KEPT = 15;
  private static final int LEASE_REVOKED = 16;
  private static final int NESTED_TXN = 17;
  private static final int COMPACTED = 18;
  private static final int LEASE_TIME = 19;

  /**
   * The maximum number of nodes in a reply. It is more than a cluster can have, with the nodes that
   * are joining.
   */
  private static final int MAX_NODES = 1024;

  /** The maximum number of fields in a STATUS. */
  private static final int MAX_FIELDS = 1024;

  private static final WireCodes<ErrorCode> ERROR_CODES =
      new WireCodes<>(
          "an error code",
          List.of(
              ErrorCode.BAD_REQUEST,
              ErrorCode.UNKNOWN_COMMAND,
              ErrorCode.KEY_NOT_FOUND,
              ErrorCode.KEY_TOO_LONG,
              ErrorCode.VALUE_TOO_LARGE,
              ErrorCode.LINE_TOO_LONG,
              ErrorCode.REVISION_MISMATCH,
              ErrorCode.NO_LEADER,
              ErrorCode.TIMEOUT,
              ErrorCode.UNKNOWN_OUTCOME,
              ErrorCode.NOT_MEMBER,
              ErrorCode.MEMBERSHIP_REFUSED,
              ErrorCode.NODE_UNREACHABLE,
              ErrorCode.FORBIDDEN,
              ErrorCode.STORE_FULL,
              ErrorCode.OVERLOADED,
              ErrorCode.SHUTTING_DOWN,
              ErrorCode.INTERNAL,
              ErrorCode.LEASE_NOT_FOUND,
              ErrorCode.LEASE_LIMIT,
              ErrorCode.NOT_SUPPORTED,
              ErrorCode.REVISION_TOO_OLD,
              ErrorCode.REVISION_IN_FUTURE));

  private ResponseCodec() {}

  static void write(ByteWriter out, Response response) {
    switch (response) {
      case Response.Value(Bytes value, long revision, long created, long version) ->
          out.u8(VALUE).bytes(value).i64(revision).i64(created).i64(version);
      case Response.Stored(long revision, long created, long version) ->
          out.u8(STORED).i64(revision).i64(created).i64(version);
      case Response.Deleted(int count, long revision) -> out.u8(DELETED).i32(count).i64(revision);
      case Response.KeyList(List<Bytes> keys, boolean truncated, _) -> {
        out.u8(KEY_LIST).bool(truncated).i32(keys.size());
        keys.forEach(out::bytes);
      }
      case Response.Failed failed -> {
        ERROR_CODES.write(out.u8(FAILED), failed.code());
        WireText.write(out, failed.message());
        WireText.writeOptional(out, failed.detail());
        WireText.writeOptional(out, failed.hint());
        out.i64(failed.revision());
      }
      case Response.Added(int id, boolean already, boolean founded) ->
          out.u8(ADDED).i32(id).bool(already).bool(founded);
      case Response.Removed(int id) -> out.u8(REMOVED).i32(id);
      case Response.Transferred(int leaderId) -> out.u8(TRANSFERRED).i32(leaderId);
      case Response.Nodes(List<NodeInfo> nodes) -> {
        out.u8(NODES).i32(nodes.size());
        nodes.forEach(node -> write(out, node));
      }
      case Response.StatusReport(List<Response.Field> fields) -> {
        out.u8(STATUS_REPORT).i32(fields.size());
        fields.forEach(field -> write(out, field));
      }
      case Response.Txn txn ->
          TxnResults.write(out.u8(TXN).bool(txn.succeeded()).i64(txn.revision()), txn.results());
      case Response.NestedTxn txn ->
          StepResults.write(out.u8(NESTED_TXN).i64(txn.revision()), txn.result());
      case Response.Compacted(long revision) -> out.u8(COMPACTED).i64(revision);
      case Response.LeaseGranted(long lease, long ttlMs) ->
          out.u8(LEASE_GRANTED).i64(lease).i64(ttlMs);
      case Response.LeaseKept(long lease, long ttlMs) -> out.u8(LEASE_KEPT).i64(lease).i64(ttlMs);
      case Response.LeaseRevoked(long lease, int deleted, long revision) ->
          out.u8(LEASE_REVOKED).i64(lease).i32(deleted).i64(revision);
      case Response.LeaseTime(long lease, long ttlMs, long leftMs, List<Bytes> keys) -> {
        out.u8(LEASE_TIME).i64(lease).i64(ttlMs).i64(leftMs).i32(keys.size());
        keys.forEach(out::bytes);
      }
      case Response.Pong _ -> out.u8(PONG);
      case Response.Stopping _ -> out.u8(STOPPING);
      case Response.Events _,
          Response.Leader _,
          Response.LeaseList _,
          Response.BackupBegun _,
          Response.BackupPart _,
          Response.Moved _,
          Response.Probed _ ->
          throw new IllegalStateException(response + " cannot be forwarded");
    }
  }

  static Response read(ByteReader in) throws MalformedException {
    int kind = in.u8();
    return switch (kind) {
      case PONG -> new Response.Pong();
      case STOPPING -> new Response.Stopping();
      case VALUE ->
          new Response.Value(
              in.bytes(Limits.MAX_VALUE_BYTES),
              in.readPosition(),
              in.readPosition(),
              in.readPosition());
      case STORED -> new Response.Stored(in.readPosition(), in.readPosition(), in.readPosition());
      case DELETED -> new Response.Deleted(in.count(1), in.readPosition());
      case KEY_LIST -> readKeys(in);
      case ADDED -> new Response.Added(IdentityCodec.nodeId(in), in.bool(), in.bool());
      case REMOVED -> new Response.Removed(IdentityCodec.nodeId(in));
      case TRANSFERRED -> new Response.Transferred(IdentityCodec.nodeId(in));
      case NODES -> readNodes(in);
      case STATUS_REPORT -> readStatus(in);
      case FAILED ->
          new Response.Failed(
              ERROR_CODES.read(in),
              WireText.read(in),
              WireText.readOptional(in),
              WireText.readOptional(in),
              in.readPosition());
      case TXN -> new Response.Txn(in.bool(), in.readPosition(), TxnResults.read(in));
      case LEASE_GRANTED -> new Response.LeaseGranted(in.readPosition(), in.readPosition());
      case LEASE_KEPT -> new Response.LeaseKept(in.readPosition(), in.readPosition());
      case LEASE_REVOKED ->
          new Response.LeaseRevoked(
              in.readPosition(), in.count(StoreLimits.MAX_LEASE_KEYS), in.readPosition());
      case NESTED_TXN -> new Response.NestedTxn(in.readPosition(), StepResults.read(in));
      case COMPACTED -> new Response.Compacted(in.readPosition());
      case LEASE_TIME ->
          new Response.LeaseTime(
              in.readPosition(),
              in.readPosition(),
              in.readPosition(),
              readKeys(in, StoreLimits.MAX_LEASE_KEYS));
      default -> throw new MalformedException("a response of unknown kind " + kind);
    };
  }

  /**
   * Reads a list of keys. Its revision is 0, because it never travels between nodes: the node that
   * the client asked reads the keys itself.
   */
  private static Response readKeys(ByteReader in) throws MalformedException {
    boolean truncated = in.bool();
    return new Response.KeyList(readKeys(in, Limits.MAX_KEYS), truncated, 0);
  }

  private static List<Bytes> readKeys(ByteReader in, int most) throws MalformedException {
    int count = in.count(Math.min(most, in.remaining() / 4));
    List<Bytes> keys = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      keys.add(in.bytes(Limits.MAX_KEY_BYTES));
    }
    return keys;
  }

  /**
   * Writes a node without incarnation and measurements. They never travel between nodes: the node
   * that the client asked answers LIST itself.
   */
  private static void write(ByteWriter out, NodeInfo node) {
    out.i32(node.id());
    WireText.write(out, node.name());
    WireText.write(out, node.host());
    out.u16(node.ralePort()).u16(node.dstorePort());
    WireText.write(out, node.role());
    out.bool(node.online());
  }

  private static Response readNodes(ByteReader in) throws MalformedException {
    int count = in.count(MAX_NODES);
    List<NodeInfo> nodes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      nodes.add(
          new NodeInfo(
              IdentityCodec.nodeId(in),
              WireText.read(in),
              WireText.read(in),
              in.u16(),
              in.u16(),
              WireText.read(in),
              in.bool()));
    }
    return new Response.Nodes(nodes);
  }

  private static void write(ByteWriter out, Field field) {
    WireText.write(out, field.name());
    WireText.write(out, field.value());
    out.bool(field.number());
  }

  private static Response readStatus(ByteReader in) throws MalformedException {
    int count = in.count(MAX_FIELDS);
    List<Field> fields = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      fields.add(new Field(WireText.read(in), WireText.read(in), in.bool()));
    }
    return new Response.StatusReport(fields);
  }
}
