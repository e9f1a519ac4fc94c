package org.rale.dstore;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/** A command of the state machine, as it is in the log. */
public sealed interface StoreCommand {
  Origin origin();

  StoreCommand withOrigin(Origin origin);

  /** Returns the size of its keys and values in bytes. */
  long payloadBytes();

  /**
   * Returns how much its outcome counts at most against {@link StoreLimits#MAX_SESSION_OUTCOMES}.
   */
  default int outcomeUnits() {
    return 1;
  }

  /** A command that changes one key. */
  sealed interface OfKey extends StoreCommand {
    Bytes key();

    /** Returns the value to store; empty for a delete. */
    Bytes value();

    @Override
    OfKey withOrigin(Origin origin);

    @Override
    default long payloadBytes() {
      return (long) key().length() + value().length();
    }
  }

  /**
   * Stores a value.
   *
   * @param lease the key is deleted when this lease ends; 0 for none
   */
  record Put(Origin origin, Bytes key, Bytes value, long lease) implements OfKey {
    public Put(Origin origin, Bytes key, Bytes value) {
      this(origin, key, value, 0);
    }

    @Override
    public Put withOrigin(Origin other) {
      return new Put(other, key, value, lease);
    }
  }

  /**
   * Stores a value if the key has the expected revision.
   *
   * @param expected the expected revision; 0 if the key must not exist
   * @param lease as in {@link Put}
   */
  record CompareAndSet(Origin origin, Bytes key, long expected, Bytes value, long lease)
      implements OfKey {
    public CompareAndSet(Origin origin, Bytes key, long expected, Bytes value) {
      this(origin, key, expected, value, 0);
    }

    @Override
    public CompareAndSet withOrigin(Origin other) {
      return new CompareAndSet(other, key, expected, value, lease);
    }
  }

  record Delete(Origin origin, Bytes key) implements OfKey {
    @Override
    public Delete withOrigin(Origin other) {
      return new Delete(other, key);
    }

    @Override
    public Bytes value() {
      return Bytes.EMPTY;
    }
  }

  /**
   * A transaction: it carries out the steps in {@code then} if all conditions hold, and those in
   * {@code otherwise} if not.
   *
   * <p>It is atomic and has one revision. Steps are done in order, and a get sees the changes of
   * earlier steps.
   */
  record Txn(Origin origin, List<Compare> compares, List<TxnOp> then, List<TxnOp> otherwise)
      implements StoreCommand {
    public Txn {
      compares = List.copyOf(compares);
      then = List.copyOf(then);
      otherwise = List.copyOf(otherwise);
    }

    @Override
    public Txn withOrigin(Origin other) {
      return new Txn(other, compares, then, otherwise);
    }

    /**
     * Returns the steps to carry out.
     *
     * @param succeeded whether all conditions held
     */
    public List<TxnOp> branch(boolean succeeded) {
      return succeeded ? then : otherwise;
    }

    /** Whether the transaction may change anything. */
    public boolean mayChange() {
      return then.stream().anyMatch(TxnOp::changes) || otherwise.stream().anyMatch(TxnOp::changes);
    }

    @Override
    public long payloadBytes() {
      long bytes = 0;
      for (Compare compare : compares) {
        bytes += StoreLimits.TXN_PART_BYTES + compare.key().length() + compare.value().length();
      }
      for (List<TxnOp> list : List.of(then, otherwise)) {
        for (TxnOp op : list) {
          bytes += StoreLimits.TXN_PART_BYTES + op.key().length() + op.value().length();
        }
      }
      return bytes;
    }

    @Override
    public int outcomeUnits() {
      return OutcomeCodec.units(
          OutcomeCodec.txnBytes(TxnCodec.bytesAtMost(Math.max(then.size(), otherwise.size()))));
    }

    /** Returns a text that says why the transaction is invalid, or null if it is valid. */
    public @Nullable String fault() {
      if (compares.size() > StoreLimits.MAX_TXN_PARTS) {
        return compares.size() + " conditions, more than " + StoreLimits.MAX_TXN_PARTS;
      }
      for (List<TxnOp> list : List.of(then, otherwise)) {
        if (list.size() > StoreLimits.MAX_TXN_PARTS) {
          return list.size() + " steps in a list, more than " + StoreLimits.MAX_TXN_PARTS;
        }
        Set<Bytes> changed = new HashSet<>();
        for (TxnOp op : list) {
          if (op.changes() && !changed.add(op.key())) {
            return "key " + op.key().toText() + " changed twice in a list";
          }
        }
      }
      return payloadBytes() > StoreLimits.MAX_TXN_BYTES
          ? payloadBytes() + " bytes, more than " + StoreLimits.MAX_TXN_BYTES
          : null;
    }

    /** Returns the leases that the steps attach keys to, without duplicates. */
    static List<Long> leases(List<TxnOp> list) {
      List<Long> leases = new ArrayList<>();
      for (TxnOp op : list) {
        if (op instanceof TxnOp.Put put && put.lease() != 0 && !leases.contains(put.lease())) {
          leases.add(put.lease());
        }
      }
      return leases;
    }
  }

  /**
   * A transaction of which each step may concern a range of keys, or be a transaction itself.
   *
   * <p>It is atomic and has one revision.
   */
  record NestedTxn(Origin origin, Step.Branch txn) implements StoreCommand {
    /** Returns a text that says why the transaction is invalid, or null if it is valid. */
    public @Nullable String fault() {
      return StepRules.faultInLog(txn);
    }

    @Override
    public NestedTxn withOrigin(Origin other) {
      return new NestedTxn(other, txn);
    }

    @Override
    public long payloadBytes() {
      return StepRules.payloadBytes(txn);
    }
  }

  /**
   * Forgets the states before a revision. This is for clients that rely on every node refusing the
   * same ones.
   *
   * @param revision the lowest revision that can be read afterwards, 1 or more
   */
  record Compact(Origin origin, long revision) implements StoreCommand {
    @Override
    public Compact withOrigin(Origin other) {
      return new Compact(other, revision);
    }

    @Override
    public long payloadBytes() {
      return 0;
    }
  }

  /**
   * Moves the store to format 5, and changes no key. Its outcome is that of an empty {@link Txn}.
   *
   * @param revision {@link DStore#revision} is raised to this, but not above the log index of the
   *     command; 0 leaves it as it is
   */
  record Advance(Origin origin, long revision) implements StoreCommand {
    @Override
    public Advance withOrigin(Origin other) {
      return new Advance(other, revision);
    }

    @Override
    public long payloadBytes() {
      return 0;
    }
  }

  /** Grants a lease. The store chooses its id, see {@link SkipLeaseIds}. */
  record LeaseGrant(Origin origin, long ttlMs, LeaseKind kind) implements StoreCommand {
    /** Creates the grant of an ordinary lease. */
    public LeaseGrant(Origin origin, long ttlMs) {
      this(origin, ttlMs, LeaseKind.ORDINARY);
    }

    @Override
    public LeaseGrant withOrigin(Origin other) {
      return new LeaseGrant(other, ttlMs, kind);
    }

    @Override
    public long payloadBytes() {
      return 0;
    }
  }

  /** Ends a lease because a client asked for it. */
  record LeaseRevoke(Origin origin, long lease) implements StoreCommand {
    @Override
    public LeaseRevoke withOrigin(Origin other) {
      return new LeaseRevoke(other, lease);
    }

    @Override
    public long payloadBytes() {
      return 0;
    }
  }

  /** A command that a leader proposes on its own. No client may send it. */
  sealed interface OfLeader extends StoreCommand {
    @Override
    default Origin origin() {
      return Origin.NONE;
    }

    @Override
    default StoreCommand withOrigin(Origin other) {
      throw new IllegalStateException("no client sends " + this);
    }

    @Override
    default long payloadBytes() {
      return 0;
    }
  }

  /**
   * Leaves out a random number of lease ids, so that this log does not continue with ids that were
   * granted by another one: by a former cluster, or after the backup that this cluster began with.
   * A leader proposes it before its first grant. Before the first such command, the id of a lease
   * is the log index of its grant.
   *
   * @param random drawn by the leader; 0 or more
   */
  record SkipLeaseIds(long random) implements OfLeader {}

  /** Moves the store to format 6, in which leases have a {@link LeaseKind}. It changes no key. */
  record AllowLeaseKinds() implements OfLeader {}

  /** Ends a lease that has expired by the leader's clock. */
  record LeaseExpire(long lease) implements OfLeader {
    @Override
    public LeaseExpire withOrigin(Origin other) {
      throw new IllegalStateException("only the leader expires leases");
    }
  }
}
