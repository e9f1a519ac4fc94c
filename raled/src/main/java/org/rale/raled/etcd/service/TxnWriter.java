package org.rale.raled.etcd.service;

import java.util.Comparator;
import java.util.List;
import org.rale.dstore.Item;
import org.rale.dstore.StepResult;
import org.rale.dstore.StepResult.KeyItem;
import org.rale.raled.etcd.proto.DeleteRangeResponse;
import org.rale.raled.etcd.proto.PutResponse;
import org.rale.raled.etcd.proto.RangeRequest;
import org.rale.raled.etcd.proto.RangeRequest.SortOrder;
import org.rale.raled.etcd.proto.RangeRequest.SortTarget;
import org.rale.raled.etcd.proto.RangeResponse;
import org.rale.raled.etcd.proto.RequestOp;
import org.rale.raled.etcd.proto.ResponseHeader;
import org.rale.raled.etcd.proto.ResponseOp;
import org.rale.raled.etcd.proto.TxnRequest;
import org.rale.raled.etcd.proto.TxnResponse;

/**
 * Turns the results of steps into answers of etcd. The node returns ranges in the order of their
 * keys; other orders, and the filters by revision, are made here.
 */
final class TxnWriter {
  private TxnWriter() {}

  /**
   * @param header the one of the whole answer; the steps inside have its revision alone
   */
  static TxnResponse transaction(
      TxnRequest request, StepResult.Branch result, ResponseHeader header) {
    TxnResponse.Builder answer =
        TxnResponse.newBuilder().setHeader(header).setSucceeded(result.succeeded());
    ResponseHeader inner = ResponseHeader.newBuilder().setRevision(header.getRevision()).build();
    List<RequestOp> steps =
        result.succeeded() ? request.getSuccessList() : request.getFailureList();
    for (int i = 0; i < steps.size(); i++) {
      answer.addResponses(step(steps.get(i), result.results().get(i), inner));
    }
    return answer.build();
  }

  private static ResponseOp step(RequestOp request, StepResult result, ResponseHeader header) {
    ResponseOp.Builder answer = ResponseOp.newBuilder();
    switch (result) {
      case StepResult.Stored stored -> answer.setResponsePut(put(stored, header));
      case StepResult.Deleted deleted -> answer.setResponseDeleteRange(delete(deleted, header));
      case StepResult.Found found ->
          answer.setResponseRange(range(request.getRequestRange(), found, header));
      case StepResult.Branch branch ->
          answer.setResponseTxn(transaction(request.getRequestTxn(), branch, header));
    }
    return answer.build();
  }

  static PutResponse put(StepResult.Stored stored, ResponseHeader header) {
    PutResponse.Builder answer = PutResponse.newBuilder().setHeader(header);
    KeyItem previous = stored.previous();
    return (previous == null ? answer : answer.setPrevKv(KeyValues.of(previous))).build();
  }

  static DeleteRangeResponse delete(StepResult.Deleted deleted, ResponseHeader header) {
    DeleteRangeResponse.Builder answer =
        DeleteRangeResponse.newBuilder().setHeader(header).setDeleted(deleted.count());
    deleted.previous().forEach(each -> answer.addPrevKvs(KeyValues.of(each)));
    return answer.build();
  }

  /** Whether the first rows of the answer may be any of the range. */
  static boolean needsAll(RangeRequest request) {
    return request.getSortOrder() == SortOrder.DESCEND
        || request.getSortTarget() != SortTarget.KEY
        || filters(request);
  }

  private static boolean filters(RangeRequest request) {
    return request.getMinModRevision() != 0
        || request.getMaxModRevision() != 0
        || request.getMinCreateRevision() != 0
        || request.getMaxCreateRevision() != 0;
  }

  /**
   * @throws io.grpc.StatusRuntimeException if the range is too large to be returned
   */
  static RangeResponse range(RangeRequest request, StepResult.Found found, ResponseHeader header) {
    RangeResponse.Builder answer =
        RangeResponse.newBuilder().setHeader(header).setCount(found.count());
    if (request.getCountOnly()) {
      return answer.build();
    }
    boolean limited = request.getLimit() > 0;
    boolean complete = found.items().size() == found.count();
    if (!complete && (!limited || needsAll(request))) {
      throw EtcdError.TOO_LARGE.exception();
    }
    List<KeyItem> items = found.items();
    if (needsAll(request)) {
      items =
          items.stream()
              .filter(each -> isWanted(request, each.item()))
              .sorted(order(request))
              .toList();
    }
    int most = (int) Math.min(items.size(), limited ? request.getLimit() : items.size());
    for (KeyItem each : items.subList(0, most)) {
      answer.addKvs(
          request.getKeysOnly()
              ? KeyValues.withoutValue(each.key(), each.item())
              : KeyValues.of(each));
    }
    return answer.setMore(!complete || most < items.size()).build();
  }

  private static boolean isWanted(RangeRequest request, Item item) {
    return isBetween(item.revision(), request.getMinModRevision(), request.getMaxModRevision())
        && isBetween(
            item.createdRevision(), request.getMinCreateRevision(), request.getMaxCreateRevision());
  }

  /**
   * @param max 0: there is none
   */
  private static boolean isBetween(long revision, long min, long max) {
    return min <= revision && (max == 0 || revision <= max);
  }

  private static Comparator<KeyItem> order(RangeRequest request) {
    Comparator<KeyItem> order =
        switch (request.getSortTarget()) {
          case VERSION -> Comparator.comparingLong(each -> each.item().version());
          case CREATE -> Comparator.comparingLong(each -> each.item().createdRevision());
          case MOD -> Comparator.comparingLong(each -> each.item().revision());
          case VALUE -> Comparator.comparing(each -> each.item().value());
          case KEY, UNRECOGNIZED -> Comparator.comparing(KeyItem::key);
        };
    return request.getSortOrder() == SortOrder.DESCEND ? order.reversed() : order;
  }
}
