package org.rale.dstore;

import java.util.ArrayList;
import java.util.List;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;

/**
 * Encodes and decodes the content of transactions and the remembered part of their outcomes.
 *
 * <pre>
 * txn       u8 count and the conditions, u8 count and the steps of the one list, the same of the other
 * condition u8 target, u8 relation, u32 key length, key, then u64 number, or of a value
 *             u32 length, value
 * step      u8 kind, u32 key length, key, then by kind
 *             1 put     u64 lease, u32 value length, value
 *             2 delete  nothing
 *             3 get     nothing
 * results   u8 count, and each: u8 kind of the step, then by kind
 *             1 stored   u64 created revision, u64 version
 *             2 deleted  u8 count
 *             3 got      u64 revision, u64 created revision, u64 version
 * </pre>
 *
 * <p>Values that a transaction read are not remembered.
 */
final class TxnCodec {
  private static final int PUT = 1;
  private static final int DELETE = 2;
  private static final int GET = 3;

  private static final List<Compare.Target> TARGETS = List.of(Compare.Target.values());
  private static final List<Compare.Relation> RELATIONS = List.of(Compare.Relation.values());

  private TxnCodec() {}

  static void write(StoreCommand.Txn txn, ByteWriter out) {
    out.u8(txn.compares().size());
    for (Compare compare : txn.compares()) {
      out.u8(TARGETS.indexOf(compare.target())).u8(RELATIONS.indexOf(compare.relation()));
      out.bytes(StoreCodec.checkedKey(compare.key()));
      if (compare.target() == Compare.Target.VALUE) {
        out.bytes(StoreCodec.checked(compare.value()));
      } else {
        out.i64(compare.number());
      }
    }
    for (List<TxnOp> list : List.of(txn.then(), txn.otherwise())) {
      out.u8(list.size());
      for (TxnOp op : list) {
        write(op, out);
      }
    }
  }

  private static void write(TxnOp op, ByteWriter out) {
    Bytes key = StoreCodec.checkedKey(op.key());
    switch (op) {
      case TxnOp.Put(_, Bytes value, long lease) -> {
        out.u8(PUT).bytes(key);
        out.i64(StoreCodec.checked(lease, "lease")).bytes(StoreCodec.checked(value));
      }
      case TxnOp.Delete _ -> out.u8(DELETE).bytes(key);
      case TxnOp.Get _ -> out.u8(GET).bytes(key);
    }
  }

  static StoreCommand.Txn read(Origin origin, ByteReader in) throws MalformedException {
    int count = in.u8();
    List<Compare> compares = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      compares.add(readCompare(in));
    }
    List<TxnOp> then = readOps(in);
    StoreCommand.Txn txn = new StoreCommand.Txn(origin, compares, then, readOps(in));
    String fault = txn.fault();
    if (fault != null) {
      throw new MalformedException("a transaction with " + fault);
    }
    return txn;
  }

  private static Compare readCompare(ByteReader in) throws MalformedException {
    int target = in.u8();
    int relation = in.u8();
    if (target >= TARGETS.size() || relation >= RELATIONS.size()) {
      throw new MalformedException("a condition of unknown kind " + target + ", " + relation);
    }
    Bytes key = StoreCodec.readKey(in);
    boolean ofValue = TARGETS.get(target) == Compare.Target.VALUE;
    try {
      return new Compare(
          key,
          TARGETS.get(target),
          RELATIONS.get(relation),
          ofValue ? 0 : in.readPosition(),
          ofValue ? in.bytes(StoreLimits.MAX_VALUE_BYTES) : Bytes.EMPTY);
    } catch (IllegalArgumentException e) {
      throw new MalformedException(String.valueOf(e.getMessage()));
    }
  }

  private static List<TxnOp> readOps(ByteReader in) throws MalformedException {
    int count = in.u8();
    List<TxnOp> ops = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      int kind = in.u8();
      Bytes key = StoreCodec.readKey(in);
      ops.add(
          switch (kind) {
            case PUT -> {
              long lease = in.readPosition();
              yield new TxnOp.Put(key, in.bytes(StoreLimits.MAX_VALUE_BYTES), lease);
            }
            case DELETE -> new TxnOp.Delete(key);
            case GET -> new TxnOp.Get(key);
            default -> throw new MalformedException("a step of unknown kind " + kind);
          });
    }
    return ops;
  }

  static void write(List<TxnResult> results, ByteWriter out) {
    out.u8(results.size());
    for (TxnResult result : results) {
      switch (result) {
        case TxnResult.Stored(long created, long version) -> out.u8(PUT).i64(created).i64(version);
        case TxnResult.Deleted(int count) -> out.u8(DELETE).u8(count);
        case TxnResult.Got(long revision, long created, long version, _) ->
            out.u8(GET).i64(revision).i64(created).i64(version);
      }
    }
  }

  static List<TxnResult> readResults(ByteReader in) throws MalformedException {
    int count = in.u8();
    if (count > StoreLimits.MAX_TXN_PARTS) {
      throw new MalformedException(count + " results of a transaction");
    }
    List<TxnResult> results = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      int kind = in.u8();
      results.add(
          switch (kind) {
            case PUT -> new TxnResult.Stored(in.readPosition(), in.readPosition());
            case DELETE -> TxnResult.Deleted.of(in.bool() ? 1 : 0);
            case GET ->
                new TxnResult.Got(in.readPosition(), in.readPosition(), in.readPosition(), null);
            default -> throw new MalformedException("a result of unknown kind " + kind);
          });
    }
    return results;
  }

  static int bytes(List<TxnResult> results) {
    int bytes = 1;
    for (TxnResult result : results) {
      bytes +=
          switch (result) {
            case TxnResult.Stored _ -> 1 + 2 * 8;
            case TxnResult.Deleted _ -> 1 + 1;
            case TxnResult.Got _ -> 1 + 3 * 8;
          };
    }
    return bytes;
  }

  /**
   * Returns the maximum size of the results of this many steps. The longest result is that of a get
   * that found something.
   */
  static int bytesAtMost(int steps) {
    return 1 + steps * (1 + 3 * 8);
  }

  static void digest(List<TxnResult> results, SipHash hash) {
    for (TxnResult result : results) {
      switch (result) {
        case TxnResult.Stored(long created, long version) ->
            hash.add(PUT).add(created).add(version);
        case TxnResult.Deleted(int count) -> hash.add(DELETE).add(count);
        case TxnResult.Got(long revision, long created, long version, _) ->
            hash.add(GET).add(revision).add(created).add(version);
      }
    }
  }
}
