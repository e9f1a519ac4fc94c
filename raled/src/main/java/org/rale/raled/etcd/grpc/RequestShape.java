package org.rale.raled.etcd.grpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import io.grpc.Status;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.rale.dstore.StoreLimits;
import org.rale.raled.etcd.proto.RequestOp;
import org.rale.raled.etcd.proto.TxnRequest;
import org.rale.raled.etcd.proto.WatchCreateRequest;
import org.rale.raled.etcd.proto.WatchRequest;
import org.rale.raled.etcd.service.EtcdError;

/**
 * Where the encoding of a message has lists. Protobuf's descriptors know that too, but loading them
 * would stall an event loop. {@code BoundedParserTest} compares the two for every method.
 */
enum RequestShape {
  /** A message with no list at any depth. */
  PLAIN,
  TRANSACTION,
  STEP,
  WATCH,
  NEW_WATCH;

  /** Well above the largest transaction, in which a nested one counts twice. */
  static final int MAX_ELEMENTS = 4 * StoreLimits.MAX_NESTED_PARTS;

  /** Protobuf's own limit. */
  private static final int MAX_DEPTH = 100;

  static RequestShape of(Message request) {
    if (request instanceof TxnRequest) {
      return TRANSACTION;
    }
    return request instanceof WatchRequest ? WATCH : PLAIN;
  }

  /** Returns etcd's error for a request with too many elements. */
  Status refusal() {
    return (this == TRANSACTION ? EtcdError.TOO_MANY_OPERATIONS : EtcdError.TOO_LARGE).status();
  }

  /** Counts without creating any element. Each takes at least a byte, so few requests are read. */
  boolean hasTooManyElements(byte[] message) throws IOException {
    return this != PLAIN
        && message.length > MAX_ELEMENTS
        && count(CodedInputStream.newInstance(message), 0) > MAX_ELEMENTS;
  }

  /** Stops once the number is too large. */
  private int count(CodedInputStream in, int depth) throws IOException {
    if (depth > MAX_DEPTH) {
      return MAX_ELEMENTS + 1;
    }
    int count = 0;
    while (count <= MAX_ELEMENTS && !in.isAtEnd()) {
      int tag = in.readTag();
      int field = WireFormat.getTagFieldNumber(tag);
      boolean hasLength = WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
      RequestShape inner = hasLength ? inner(field) : null;
      if (inner != null) {
        int outer = in.pushLimit(in.readRawVarint32());
        count += 1 + inner.count(in, depth + 1);
        in.popLimit(outer);
      } else {
        int before = in.getTotalBytesRead();
        in.skipField(tag);
        if (this == NEW_WATCH && field == WatchCreateRequest.FILTERS_FIELD_NUMBER) {
          // Packed or not, a filter may be a single byte.
          count += in.getTotalBytesRead() - before;
        }
      }
    }
    return count;
  }

  /** Returns the shape of the message in a field, or null if the field has none. */
  private @Nullable RequestShape inner(int field) {
    return switch (this) {
      case TRANSACTION ->
          switch (field) {
            case TxnRequest.COMPARE_FIELD_NUMBER -> PLAIN;
            case TxnRequest.SUCCESS_FIELD_NUMBER, TxnRequest.FAILURE_FIELD_NUMBER -> STEP;
            default -> null;
          };
      case STEP -> field == RequestOp.REQUEST_TXN_FIELD_NUMBER ? TRANSACTION : null;
      case WATCH -> field == WatchRequest.CREATE_REQUEST_FIELD_NUMBER ? NEW_WATCH : null;
      case PLAIN, NEW_WATCH -> null;
    };
  }
}
