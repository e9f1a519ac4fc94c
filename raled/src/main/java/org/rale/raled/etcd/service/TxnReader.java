package org.rale.raled.etcd.service;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.rale.bytes.Bytes;
import org.rale.dstore.KeyRange;
import org.rale.dstore.RangeCompare;
import org.rale.dstore.RangeCompare.Target;
import org.rale.dstore.Step;
import org.rale.dstore.StoreLimits;
import org.rale.raled.etcd.proto.Compare;
import org.rale.raled.etcd.proto.DeleteRangeRequest;
import org.rale.raled.etcd.proto.PutRequest;
import org.rale.raled.etcd.proto.RangeRequest;
import org.rale.raled.etcd.proto.RequestOp;
import org.rale.raled.etcd.proto.TxnRequest;

/**
 * Turns requests of etcd into steps of a transaction. {@link TxnWriter} turns the results back.
 *
 * <p>All methods throw {@link io.grpc.StatusRuntimeException} if etcd would refuse the request.
 */
final class TxnReader {
  private TxnReader() {}

  static Step.Branch transaction(TxnRequest request) {
    Step.Branch txn = branch(request);
    if (txn.changedTwice() != null) {
      throw EtcdError.DUPLICATE_KEY.exception();
    }
    if (txn.fault() != null) {
      throw EtcdError.TOO_LARGE.exception();
    }
    return txn;
  }

  private static Step.Branch branch(TxnRequest request) {
    int longest = Math.max(request.getSuccessCount(), request.getFailureCount());
    if (Math.max(longest, request.getCompareCount()) > StoreLimits.MAX_TXN_PARTS) {
      throw EtcdError.TOO_MANY_OPERATIONS.exception();
    }
    return new Step.Branch(
        request.getCompareList().stream().map(TxnReader::condition).toList(),
        steps(request.getSuccessList()),
        steps(request.getFailureList()));
  }

  private static List<Step> steps(List<RequestOp> requests) {
    List<Step> steps = new ArrayList<>();
    for (RequestOp each : requests) {
      steps.add(
          switch (each.getRequestCase()) {
            case REQUEST_RANGE -> read(each.getRequestRange());
            case REQUEST_PUT -> put(each.getRequestPut());
            case REQUEST_DELETE_RANGE -> delete(each.getRequestDeleteRange());
            case REQUEST_TXN -> branch(each.getRequestTxn());
            case REQUEST_NOT_SET -> throw EtcdError.KEY_NOT_FOUND.exception();
          });
    }
    return steps;
  }

  private static RangeCompare condition(Compare compare) {
    KeyRange range = Ranges.of(compare.getKey(), compare.getRangeEnd());
    org.rale.dstore.Compare.Relation relation =
        switch (compare.getResult()) {
          case EQUAL -> org.rale.dstore.Compare.Relation.EQUAL;
          case GREATER -> org.rale.dstore.Compare.Relation.GREATER;
          case LESS -> org.rale.dstore.Compare.Relation.LESS;
          case NOT_EQUAL -> org.rale.dstore.Compare.Relation.NOT_EQUAL;
          case UNRECOGNIZED -> throw EtcdError.unimplemented("unknown comparison");
        };
    return switch (compare.getTarget()) {
      case VERSION -> RangeCompare.number(range, Target.VERSION, relation, compare.getVersion());
      case CREATE ->
          RangeCompare.number(
              range, Target.CREATED_REVISION, relation, compare.getCreateRevision());
      case MOD -> RangeCompare.number(range, Target.REVISION, relation, compare.getModRevision());
      case LEASE -> RangeCompare.number(range, Target.LEASE, relation, compare.getLease());
      case VALUE -> RangeCompare.value(range, relation, Ranges.bytes(compare.getValue()));
      case UNRECOGNIZED -> throw EtcdError.unimplemented("unknown comparison");
    };
  }

  /** Reads as many rows as {@link TxnWriter#range} needs. */
  static Step.Read read(RangeRequest request) {
    KeyRange range = Ranges.of(request.getKey(), request.getRangeEnd());
    long rows = StoreLimits.MAX_READ_ROWS;
    if (request.getCountOnly()) {
      rows = 0;
    } else if (request.getLimit() > 0 && !TxnWriter.needsAll(request)) {
      rows = Math.min(rows, request.getLimit());
    }
    boolean needsValues =
        !request.getKeysOnly() || request.getSortTarget() == RangeRequest.SortTarget.VALUE;
    return new Step.Read(
        range,
        (int) rows,
        Math.max(0, request.getRevision()),
        needsValues ? Step.Extent.WHOLE : Step.Extent.KEYS);
  }

  static Step.Put put(PutRequest request) {
    Bytes key = key(request.getKey());
    if (request.getIgnoreValue() && !request.getValue().isEmpty()) {
      throw EtcdError.VALUE_PROVIDED.exception();
    }
    if (request.getIgnoreLease() && request.getLease() != 0) {
      throw EtcdError.LEASE_PROVIDED.exception();
    }
    if (request.getLease() < 0) {
      throw EtcdError.LEASE_NOT_FOUND.exception();
    }
    return new Step.Put(
        key,
        request.getIgnoreLease() ? Step.KEEP_LEASE : request.getLease(),
        request.getIgnoreValue() ? null : Ranges.bytes(request.getValue()),
        request.getPrevKv());
  }

  private static Bytes key(ByteString key) {
    return Ranges.of(key, ByteString.EMPTY).from();
  }

  static Step.Delete delete(DeleteRangeRequest request) {
    return new Step.Delete(Ranges.of(request.getKey(), request.getRangeEnd()), request.getPrevKv());
  }
}
