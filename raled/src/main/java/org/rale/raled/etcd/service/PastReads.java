package org.rale.raled.etcd.service;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rale.dstore.RangeCompare;
import org.rale.dstore.Step;
import org.rale.dstore.StepResult;
import org.rale.dstore.StoreLimits;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/**
 * Carries out a transaction that both changes keys and reads older revisions. Such reads can't go
 * into the log, because nodes differ in how much of the past they keep (S-20). But the past does
 * not change, so this node reads it first, and the other steps follow as one change.
 *
 * <p>By then the conditions may lead to reads that were not made. In that case the change does
 * nothing, and both parts are repeated.
 */
final class PastReads {
  private static final int MAX_ATTEMPTS = 20;

  private static final Failed FUTURE =
      Failed.of(ErrorCode.REVISION_IN_FUTURE, "the revision is in the future");
  private static final Failed TOO_LARGE =
      Failed.of(ErrorCode.VALUE_TOO_LARGE, "the transaction has no room for its conditions twice");
  private static final Failed RANGE_TOO_LARGE =
      Failed.of(ErrorCode.VALUE_TOO_LARGE, "a range of the transaction is too large");
  private static final Failed UNSETTLED =
      Failed.of(ErrorCode.TIMEOUT, "the keys of the conditions change too often");

  /** Conditions whose result must be the same as at the time of the reads. */
  private record Guard(List<RangeCompare> compares, boolean held) {
    Step.Branch around(Step.Branch txn) {
      return held
          ? new Step.Branch(compares, List.of(txn), List.of())
          : new Step.Branch(compares, List.of(), List.of(txn));
    }
  }

  private final EtcdNode node;
  private final Step.Branch txn;
  private final Step.Branch reads;
  private final Consumer<Response> reply;
  private int attempts;

  /**
   * @param reply gets the result of the whole transaction, or a failure
   */
  PastReads(EtcdNode node, Step.Branch txn, Consumer<Response> reply) {
    this.node = node;
    this.txn = txn;
    this.reads = only(txn, PastReads::isPast);
    this.reply = reply;
  }

  /** Returns the highest revision that a step which was carried out has asked for; 0 if none. */
  static long newest(Step.Branch txn, StepResult.Branch result) {
    long newest = 0;
    Iterator<StepResult> results = result.results().iterator();
    for (Step step : txn.steps(result.succeeded())) {
      StepResult own = results.next();
      switch (step) {
        case Step.Branch inner -> newest = Math.max(newest, newest(inner, (StepResult.Branch) own));
        case Step.Read read -> newest = Math.max(newest, read.at());
        case Step.Put _, Step.Delete _ -> {}
      }
    }
    return newest;
  }

  /** Whether a read lacks rows that it asked for. That must be known before anything is changed. */
  private static boolean isCut(Step.Branch txn, StepResult.Branch result) {
    Iterator<StepResult> results = result.results().iterator();
    for (Step step : txn.steps(result.succeeded())) {
      StepResult own = results.next();
      boolean cut =
          switch (step) {
            case Step.Branch inner -> isCut(inner, (StepResult.Branch) own);
            case Step.Read read ->
                read.limit() == StoreLimits.MAX_READ_ROWS
                    && own instanceof StepResult.Found found
                    && found.items().size() < found.count();
            case Step.Put _, Step.Delete _ -> false;
          };
      if (cut) {
        return true;
      }
    }
    return false;
  }

  void begin() {
    node.submit(
        new Request.Read(reads, /* local= */ false),
        response -> {
          if (!(response instanceof Response.NestedTxn past)) {
            reply.accept(response);
          } else if (newest(reads, past.result()) > node.revisions.report(past.revision())) {
            reply.accept(FUTURE);
          } else if (isCut(reads, past.result())) {
            reply.accept(RANGE_TOO_LARGE);
          } else {
            change(past);
          }
        });
  }

  private void change(Response.NestedTxn past) {
    List<Guard> guards = new ArrayList<>();
    addGuards(reads, past.result(), guards);
    Step.Branch guarded = only(txn, step -> !isPast(step));
    for (Guard guard : guards) {
      guarded = guard.around(guarded);
    }
    if (guarded.fault() != null) {
      reply.accept(TOO_LARGE);
      return;
    }
    node.revisions.change(
        EtcdNode.change(guarded),
        EtcdNode.keeping(past, response -> changed(response, guards.size(), past.result())));
  }

  private void changed(Response response, int guards, StepResult.Branch past) {
    if (!(response instanceof Response.NestedTxn done)) {
      reply.accept(response);
      return;
    }
    StepResult.Branch result = done.result();
    for (int i = 0; i < guards; i++) {
      if (result.results().isEmpty()) {
        repeat();
        return;
      }
      result = (StepResult.Branch) result.results().getFirst();
    }
    reply.accept(new Response.NestedTxn(done.revision(), merged(txn, past, result)));
  }

  private void repeat() {
    if (++attempts < MAX_ATTEMPTS) {
      begin();
    } else {
      reply.accept(UNSETTLED);
    }
  }

  private static boolean isPast(Step step) {
    return step instanceof Step.Read read && read.at() != 0;
  }

  /** Returns the transaction with all its conditions, and some of its steps. */
  private static Step.Branch only(Step.Branch txn, Predicate<Step> wanted) {
    return new Step.Branch(txn.compares(), only(txn.then(), wanted), only(txn.otherwise(), wanted));
  }

  private static List<Step> only(List<Step> steps, Predicate<Step> wanted) {
    return steps.stream()
        .filter(step -> step instanceof Step.Branch || wanted.test(step))
        .map(step -> step instanceof Step.Branch inner ? only(inner, wanted) : step)
        .toList();
  }

  /** Adds a guard for each list that reads the past and was passed over. */
  private static void addGuards(Step.Branch txn, StepResult.Branch result, List<Guard> guards) {
    if (new Step.Branch(txn.steps(!result.succeeded())).oldestRead() != 0) {
      guards.add(new Guard(txn.compares(), result.succeeded()));
    }
    List<Step> steps = txn.steps(result.succeeded());
    for (int i = 0; i < steps.size(); i++) {
      if (steps.get(i) instanceof Step.Branch inner) {
        addGuards(inner, (StepResult.Branch) result.results().get(i), guards);
      }
    }
  }

  /**
   * @param past of the reads; null if they did not reach this transaction
   */
  private static StepResult.Branch merged(
      Step.Branch txn, StepResult.@Nullable Branch past, StepResult.Branch rest) {
    // The guards ensure that a list which the reads did not take reads nothing of the past.
    Iterator<StepResult> pastResults =
        past != null && past.succeeded() == rest.succeeded()
            ? past.results().iterator()
            : Collections.emptyIterator();
    Iterator<StepResult> restResults = rest.results().iterator();
    List<StepResult> results = new ArrayList<>();
    for (Step step : txn.steps(rest.succeeded())) {
      if (step instanceof Step.Branch inner) {
        StepResult.Branch innerPast =
            pastResults.hasNext() ? (StepResult.Branch) pastResults.next() : null;
        results.add(merged(inner, innerPast, (StepResult.Branch) restResults.next()));
      } else {
        results.add((isPast(step) ? pastResults : restResults).next());
      }
    }
    return new StepResult.Branch(rest.succeeded(), results);
  }
}
