package org.rale.ralectrl.lock;

import java.time.Duration;
import java.util.List;
import org.rale.bytes.Bytes;
import org.rale.client.connection.ClusterClient;
import org.rale.client.output.Failure;
import org.rale.dstore.Compare;
import org.rale.dstore.Compare.Relation;
import org.rale.dstore.Compare.Target;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.dstore.TxnResult;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Reads and changes locks and their leases in the cluster. Each request goes to one server after
 * another until one replies.
 */
final class LockStore {
  private final ClusterClient client;

  LockStore(ClusterClient client) {
    this.client = client;
  }

  /**
   * The state of a lock.
   *
   * @param revision the revision of the write that took the lock; 0 if it is free
   * @param holder the value that the holder wrote; empty if the lock is free
   */
  record State(long revision, Bytes holder) {
    static final State FREE = new State(0, Bytes.EMPTY);

    boolean isFree() {
      return revision == 0;
    }
  }

  /** Returns the state of the lock; the read is linearizable. */
  State read(Bytes key) throws Failure {
    try {
      Response.Value value =
          client.ask(new Request.Get(key, /* local= */ false)).as(Response.Value.class);
      return new State(value.revision(), value.value());
    } catch (Failure e) {
      if (e.code() == ErrorCode.KEY_NOT_FOUND) {
        return State.FREE;
      }
      throw e;
    }
  }

  /** Creates a lease, and returns its id. */
  long grant(Duration ttl) throws Failure {
    StoreCommand grant = new StoreCommand.LeaseGrant(Origin.NONE, ttl.toMillis());
    return client.ask(new Request.Change(grant)).as(Response.LeaseGranted.class).lease();
  }

  /** Takes the lock if it is free, and returns its state afterwards. */
  State take(Bytes key, Bytes holder, long lease) throws Failure {
    StoreCommand take =
        new StoreCommand.Txn(
            Origin.NONE,
            List.of(Compare.number(key, Target.EXISTS, Relation.EQUAL, 0)),
            List.of(new TxnOp.Put(key, holder, lease)),
            List.of(new TxnOp.Get(key)));
    Response.Txn txn = client.ask(new Request.Change(take)).as(Response.Txn.class);
    if (txn.succeeded()) {
      return new State(txn.revision(), holder);
    }
    TxnResult.Got got = (TxnResult.Got) txn.results().getFirst();
    Bytes value = got.value();
    return new State(got.revision(), value == null ? Bytes.EMPTY : value);
  }

  /**
   * Renews the lease, which then lasts its whole ttl again.
   *
   * @param timeout how long to wait for the reply
   */
  void keepAlive(long lease, Duration timeout) throws Failure {
    client.ask(new Request.LeaseKeepAlive(lease), timeout).as(Response.LeaseKept.class);
  }

  /** Ends the lease, which also releases the lock. */
  void revoke(long lease) throws Failure {
    StoreCommand revoke = new StoreCommand.LeaseRevoke(Origin.NONE, lease);
    client.ask(new Request.Change(revoke)).as(Response.LeaseRevoked.class);
  }
}
