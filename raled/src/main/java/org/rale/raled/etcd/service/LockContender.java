package org.rale.raled.etcd.service;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.dstore.Compare.Relation;
import org.rale.dstore.KeyChange;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Origin;
import org.rale.dstore.RangeCompare;
import org.rale.dstore.RangeCompare.Target;
import org.rale.dstore.Step;
import org.rale.dstore.StepResult;
import org.rale.dstore.StepResult.KeyItem;
import org.rale.dstore.StoreCommand;
import org.rale.raled.auth.Caller;
import org.rale.raled.etcd.proto.LeaderKey;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/**
 * One client's attempt to win a lock or an election. Each contender has a key under the name, on a
 * lease of its own, and the one whose key is oldest has won. Clients of etcd that build their locks
 * themselves use the same keys, so both exclude each other. Confined to the connection's event
 * loop.
 *
 * <p>If the call fails or its client leaves, the key is deleted, so that it blocks no other client.
 * It stays until the client asks again or its lease ends if its put has an unknown outcome, or if
 * this node stops or can't change anything for minutes.
 *
 * <p>A client that gives a call up may ask again, at any node, and the two calls may be served in
 * either order. They share the key, and only the call that has put it last may delete it. A call
 * that finds the key therefore takes it over in a second step, by which time it usually knows
 * whether its client has left. If it learns that too late and deletes the key, the other call puts
 * the key again, at the end of the queue.
 */
final class LockContender {

  /** The time of a contender that brings no lease. That lease is never renewed. */
  private static final long OWN_LEASE_MS = 60_000;

  /** How often the deletion of a key is tried: with the pauses, for five minutes at least. */
  private static final int WITHDRAWALS = 300;

  private static final int WITHDRAWAL_PAUSE_MS = 1_000;
  private static final Set<ErrorCode> TRANSIENT =
      Set.of(
          ErrorCode.NO_LEADER, ErrorCode.TIMEOUT, ErrorCode.UNKNOWN_OUTCOME, ErrorCode.OVERLOADED);

  private final EtcdNode node;
  private final ServerCallStreamObserver<?> call;
  private final KeyRange contenders;
  private final Bytes prefix;
  private final Consumer<LeaderKey.Builder> won;
  private Bytes key = Bytes.EMPTY;
  private Bytes value = Bytes.EMPTY;
  private long lease;

  /** The revision at which the key was created; 0: not known yet. */
  private long created;

  /** The revision at which this call has put the key. */
  private long written;

  /** The revision up to which this call has seen all changes; 0: it has missed some. */
  private long seen;

  /**
   * At least so many older keys existed at the revision {@link #seen}. Until as many keys are
   * deleted, a check would be in vain, and each check reads the keys of all contenders.
   */
  private long older;

  /** Whether another call has put the key after this one. */
  private boolean takenOver;

  /** Whether this call has seen the deletion of its key. */
  private boolean deleted;

  private boolean ended;

  /**
   * @param name of the lock or election
   * @param lease 0 to grant a new one
   * @param won gets the key, its lease and its creation revision once the key is the oldest
   */
  LockContender(
      EtcdNode node,
      StreamObserver<?> call,
      ByteString name,
      long lease,
      Consumer<LeaderKey.Builder> won) {
    this.node = node;
    this.call = (ServerCallStreamObserver<?>) call;
    this.prefix = under(name);
    this.contenders = KeyRange.startingWith(prefix);
    this.lease = lease;
    this.won = won;
  }

  /** The prefix of all keys of a lock or an election. */
  static Bytes under(ByteString name) {
    return joined(Ranges.bytes(name), "/");
  }

  private static Bytes joined(Bytes first, String second) {
    ByteWriter joined = new ByteWriter(first.length() + second.length());
    return joined.raw(first).raw(Bytes.utf8(second)).toBytes();
  }

  /** The condition that the key is still the one that was created at this revision. */
  static List<RangeCompare> created(Bytes key, long revision) {
    return List.of(
        RangeCompare.number(KeyRange.of(key), Target.CREATED_REVISION, Relation.EQUAL, revision));
  }

  /**
   * Deletes the key, unless another call of the client may have won with it. The client may have
   * asked again at another node, and the deletion may come late.
   */
  private void leave() {
    ended = true;
    if (created == 0) {
      return;
    }
    Step delete = new Step.Delete(KeyRange.of(key), /* previous= */ false);
    Step unlessHeld =
        written == created ? delete : new Step.Branch(isOldest(), List.of(), List.of(delete));
    RangeCompare untouched =
        RangeCompare.number(KeyRange.of(key), Target.REVISION, Relation.EQUAL, written);
    withdraw(new Step.Branch(List.of(untouched), List.of(unlessHeld), List.of()), WITHDRAWALS);
  }

  /**
   * The cause that ended the call, such as the lack of a leader, may also prevent the deletion. The
   * node deletes the key in its own name, because the caller's login may have expired.
   */
  private void withdraw(Step.Branch deletion, int attemptsLeft) {
    node.submit(
        Caller.NODE,
        EtcdNode.change(deletion),
        EtcdNode.TIMEOUT_MS,
        response -> {
          if (attemptsLeft > 1
              && response instanceof Failed failed
              && TRANSIENT.contains(failed.code())) {
            EtcdNode.later(WITHDRAWAL_PAUSE_MS, () -> withdraw(deletion, attemptsLeft - 1));
          }
        });
  }

  /**
   * Puts the key, which keeps its age if the client had it before, and waits until it is the
   * oldest.
   */
  void enter(Bytes value) {
    this.value = value;
    call.setOnCancelHandler(this::leave);
    if (lease != 0) {
      put(0);
      return;
    }
    node.submit(
        new Request.Change(new StoreCommand.LeaseGrant(Origin.NONE, OWN_LEASE_MS)),
        response -> {
          if (!(response instanceof Response.LeaseGranted granted)) {
            fail((Failed) response);
          } else if (!ended) {
            lease = granted.lease();
            put(0);
          }
        });
  }

  /**
   * @param expected the revision at which the key was created; 0: there is no such key
   */
  private void put(long expected) {
    key = joined(prefix, Long.toHexString(lease));
    created = 0;
    takenOver = false;
    deleted = false;
    Step put = new Step.Put(key, lease, value, /* previous= */ false);
    Step count = new Step.Read(contenders, 0, 0);
    Step read = new Step.Read(KeyRange.of(key), 1, 0);
    node.submit(
        EtcdNode.change(
            new Step.Branch(created(key, expected), List.of(count, put), List.of(read))),
        EtcdNode.TIMEOUT_MS,
        response -> {
          if (!(response instanceof Response.NestedTxn done)) {
            fail((Failed) response);
          } else if (done.result().succeeded()) {
            written = done.revision();
            seen = written;
            created = expected == 0 ? written : expected;
            older = expected == 0 ? found(done).count() : 0;
            if (ended) {
              leave();
            } else if (older == 0) {
              checkIfOldest();
            } else {
              await(seen);
            }
          } else if (!ended) {
            List<KeyItem> found = found(done).items();
            put(found.isEmpty() ? 0 : found.getFirst().item().createdRevision());
          }
        });
  }

  private static StepResult.Found found(Response.NestedTxn done) {
    return (StepResult.Found) done.result().results().getFirst();
  }

  private List<RangeCompare> isOldest() {
    return List.of(
        RangeCompare.number(contenders, Target.CREATED_REVISION, Relation.GREATER, created - 1));
  }

  /** Checks whether the key is the oldest. The conditions decide that without returning any key. */
  private void checkIfOldest() {
    Step oldest = new Step.Branch(isOldest(), List.of(), List.of());
    RangeCompare exist =
        RangeCompare.number(contenders, Target.CREATED_REVISION, Relation.GREATER, 0);
    Step anyContender = new Step.Branch(List.of(exist), List.of(), List.of());
    node.submit(
        new Request.Read(
            new Step.Branch(created(key, created), List.of(oldest), List.of(oldest, anyContender)),
            /* local= */ false),
        EtcdNode.TIMEOUT_MS,
        response -> {
          if (ended) {
            return;
          }
          if (!(response instanceof Response.NestedTxn done)) {
            fail((Failed) response);
          } else if (!done.result().succeeded()) {
            keyIsGone(!held(done, 0) && held(done, 1));
          } else if (held(done, 0)) {
            ended = true;
            won.accept(
                LeaderKey.newBuilder()
                    .setKey(KeyValues.string(key))
                    .setRev(created)
                    .setLease(lease));
          } else {
            await(seen == 0 ? done.revision() : seen);
          }
        });
  }

  private static boolean held(Response.NestedTxn done, int step) {
    return ((StepResult.Branch) done.result().results().get(step)).succeeded();
  }

  /**
   * @param neverWon whether an older key still exists. Otherwise the client may have won with
   *     another call and released the key, and must not get it back unknowingly
   */
  private void keyIsGone(boolean neverWon) {
    if (neverWon && takenOver) {
      put(0);
    } else if (neverWon && !deleted && seen != 0) {
      // The changes up to the deletion tell whether the key was taken over.
      await(seen);
    } else {
      end(
          Status.UNKNOWN.withDescription(
              "etcdserver: the lease of this key has ended, or the key was deleted"));
    }
  }

  /** Waits until a deletion after the revision may have decided the attempt. */
  private void await(long revision) {
    node.watches.await(
        new Request.Watch(prefix, revision),
        response -> {
          if (ended) {
            return;
          }
          if (response instanceof Response.Events events) {
            seen = events.revision();
            events.changes().forEach(this::note);
            long deletions = events.changes().stream().filter(LockContender::isDeletion).count();
            older = deleted ? 0 : Math.max(0, older - deletions);
            if (deletions > 0 && older == 0) {
              checkIfOldest();
            } else {
              await(seen);
            }
          } else if (((Failed) response).code() == ErrorCode.REVISION_TOO_OLD) {
            seen = 0;
            older = 0;
            checkIfOldest();
          } else {
            fail((Failed) response);
          }
        });
  }

  private void note(KeyChange change) {
    if (!deleted && change.key().equals(key)) {
      deleted = isDeletion(change);
      takenOver |= !deleted;
    }
  }

  private static boolean isDeletion(KeyChange change) {
    return change.item() == null;
  }

  private void fail(Failed failed) {
    end(EtcdError.of(failed));
  }

  private void end(Status status) {
    if (!ended) {
      leave();
      call.onError(status.asRuntimeException());
    }
  }
}
