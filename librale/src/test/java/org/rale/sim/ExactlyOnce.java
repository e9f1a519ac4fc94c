package org.rale.sim;

import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.Item;
import org.rale.dstore.Outcome;
import org.rale.dstore.TxnResult;
import org.rale.request.Response;

/**
 * Checks that a change is applied once, however often it is sent (S-15). Every reply must agree
 * with the {@link ReferenceModel}, which applies each change once.
 */
final class ExactlyOnce {
  private final ReferenceModel reference;

  ExactlyOnce(ReferenceModel reference) {
    this.reference = reference;
  }

  /** Checks a reply that says that the key has, or had, this value. */
  void told(String key, String value, long revision, long created, long version) {
    Item now = new Item(Bytes.utf8(value), revision, created, version);
    Item right = ReferenceModel.withoutLease(reference.at(Bytes.utf8(key), revision));
    if (!now.equals(right)) {
      throw new SimFailure(key + " is said to be " + now + ", and should be " + right);
    }
  }

  /** Checks the reply to a transaction, which may omit values. */
  void transacted(Response.Txn txn) {
    boolean right =
        reference.outcome(txn.revision()) instanceof Outcome.Txn outcome
            && outcome.succeeded() == txn.succeeded()
            && outcome.results().size() == txn.results().size();
    for (int i = 0; right && i < txn.results().size(); i++) {
      TxnResult made = ((Outcome.Txn) reference.outcome(txn.revision())).results().get(i);
      TxnResult told = txn.results().get(i);
      if (told instanceof TxnResult.Got got && made instanceof TxnResult.Got was) {
        right =
            got.revision() == was.revision()
                && got.createdRevision() == was.createdRevision()
                && got.version() == was.version()
                && (got.value() == null || got.value().equals(was.value()));
      } else {
        right = told.equals(made);
      }
    }
    if (!right) {
      throw new SimFailure(
          "a transaction is said to be " + txn + ", and is " + reference.outcome(txn.revision()));
    }
  }

  /** Checks the reply to a successful LEASE REVOKE. */
  void revoked(Response.LeaseRevoked done) {
    @Nullable Outcome right = reference.outcome(done.revision());
    if (!new Outcome.LeaseEnded(done.lease(), done.deleted(), done.revision()).equals(right)) {
      throw new SimFailure("a lease is said to be " + done + ", where there is " + right);
    }
  }

  /** Checks the reply to a successful DELETE. */
  void deleted(String key, int count, long revision) {
    @Nullable Outcome right = reference.outcome(revision);
    if (!new Outcome.Deleted(count, revision).equals(right)) {
      throw new SimFailure(
          "a DELETE of "
              + key
              + " is said to have deleted "
              + count
              + " at revision "
              + revision
              + ", where there is "
              + right);
    }
  }
}
