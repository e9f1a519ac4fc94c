package org.rale.raled.auth;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.access.Need;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.bytes.Bytes;
import org.rale.dstore.Compare.Relation;
import org.rale.dstore.KeyRange;
import org.rale.dstore.RangeCompare;
import org.rale.dstore.RangeCompare.Target;
import org.rale.dstore.Step;
import org.rale.dstore.StepResult;
import org.rale.dstore.StoreCommand.NestedTxn;
import org.rale.raled.io.RequestHandler;
import org.rale.request.AccessRight.Kind;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Keeps a user's deletion of a wide range from removing keys below {@code pg-config/}.
 *
 * <p>Clients of etcd delete "everything", so such a range is refused only if it has such keys. That
 * is a condition of the same transaction, since a key could appear after a separate read.
 */
final class ConfigurationGuard {
  /** These keys make PostgreSQL run programs, so a right to write all keys is not enough. */
  static final KeyRange PROTECTED = KeyRange.startingWith(Bytes.utf8(SharedConfiguration.ROOT));

  private ConfigurationGuard() {}

  /** Returns the protected keys that the request might change; null if there are none. */
  static @Nullable KeyRange touched(Need need) {
    KeyRange touched = null;
    if (need instanceof Need.Keys keys) {
      for (Need.Part part : keys.parts()) {
        if (part.kind() == Kind.WRITE) {
          KeyRange common = part.range().intersection(PROTECTED);
          if (!common.isEmpty()) {
            touched = touched == null ? common : touched.span(common);
          }
        }
      }
    }
    return touched;
  }

  /** Carries out the transaction only if the range has no keys. */
  static void submit(
      Caller caller,
      NestedTxn nested,
      KeyRange touched,
      RequestHandler node,
      int timeoutMs,
      Consumer<Response> reply) {
    RangeCompare empty = RangeCompare.number(touched, Target.VERSION, Relation.EQUAL, 0);
    NestedTxn guarded =
        new NestedTxn(
            nested.origin(), new Step.Branch(List.of(empty), List.of(nested.txn()), List.of()));
    if (guarded.fault() != null) {
      // The transaction is at a limit, which leaves no room for the condition.
      reply.accept(refusal(caller));
      return;
    }
    node.submit(
        new Request.Change(guarded),
        timeoutMs,
        response -> reply.accept(unwrapped(caller, response)));
  }

  private static Response unwrapped(Caller caller, Response response) {
    if (!(response instanceof Response.NestedTxn done)) {
      return response;
    }
    return done.result().succeeded()
        ? new Response.NestedTxn(
            done.revision(), (StepResult.Branch) done.result().results().getFirst())
        : refusal(caller);
  }

  private static Response refusal(Caller caller) {
    return Permissions.forbidden(
        "user %s is not an administrator, and so may not delete the keys below %s"
            .formatted(caller, SharedConfiguration.ROOT),
        "use a prefix or range that leaves them out");
  }
}
