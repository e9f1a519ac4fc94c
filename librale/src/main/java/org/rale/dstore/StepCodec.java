package org.rale.dstore;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;

/**
 * Encodes and decodes the content of nested transactions.
 *
 * <pre>
 * branch    u8 count and the conditions, u8 count and the steps of the one list, the same of the
 *             other
 * condition u8 target, u8 relation, range, then u64 number, or of a value u32 length, value
 * step      u8 kind, then by kind
 *             1 put     u32 key length, key, u64 lease (all bits set: keep it),
 *                         u8 whether there is a value, u32 length and value if so, u8 previous
 *             2 delete  range, u8 previous
 *             3 read    range, u32 limit, u64 revision
 *             4 branch  as above
 * range     u32 length, lowest key, u8 whether there is an end, u32 length and end if so
 * </pre>
 */
final class StepCodec {
  private static final int PUT = 1;
  private static final int DELETE = 2;
  private static final int READ = 3;
  private static final int BRANCH = 4;

  private static final List<RangeCompare.Target> TARGETS = List.of(RangeCompare.Target.values());
  private static final List<Compare.Relation> RELATIONS = List.of(Compare.Relation.values());

  private StepCodec() {}

  static void write(Step.Branch branch, ByteWriter out) {
    out.u8(branch.compares().size());
    for (RangeCompare compare : branch.compares()) {
      out.u8(TARGETS.indexOf(compare.target())).u8(RELATIONS.indexOf(compare.relation()));
      write(compare.range(), out);
      if (compare.target() == RangeCompare.Target.VALUE) {
        out.bytes(StoreCodec.checked(compare.value()));
      } else {
        out.i64(compare.number());
      }
    }
    for (List<Step> list : List.of(branch.then(), branch.otherwise())) {
      out.u8(list.size());
      list.forEach(step -> write(step, out));
    }
  }

  private static void write(Step step, ByteWriter out) {
    switch (step) {
      case Step.Put(Bytes key, long lease, Bytes value, boolean previous) -> {
        out.u8(PUT).bytes(StoreCodec.checkedKey(key)).i64(lease).bool(value != null);
        if (value != null) {
          out.bytes(StoreCodec.checked(value));
        }
        out.bool(previous);
      }
      case Step.Delete(KeyRange range, boolean previous) -> {
        write(range, out.u8(DELETE));
        out.bool(previous);
      }
      case Step.Read(KeyRange range, int limit, long at, _) -> {
        write(range, out.u8(READ));
        out.i32(limit).i64(at);
      }
      case Step.Branch branch -> write(branch, out.u8(BRANCH));
    }
  }

  private static void write(KeyRange range, ByteWriter out) {
    Bytes end = range.end();
    out.bytes(range.from()).bool(end != null);
    if (end != null) {
      out.bytes(end);
    }
  }

  static Step.Branch read(ByteReader in) throws MalformedException {
    Step.Branch txn = readBranch(in, 1);
    String fault = StepRules.faultInLog(txn);
    if (fault != null) {
      throw new MalformedException("a transaction with " + fault);
    }
    return txn;
  }

  private static Step.Branch readBranch(ByteReader in, int depth) throws MalformedException {
    if (depth > StoreLimits.MAX_NESTED_DEPTH) {
      throw new MalformedException("a transaction of more than " + depth + " levels");
    }
    int count = in.u8();
    List<RangeCompare> compares = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      compares.add(readCompare(in));
    }
    List<Step> then = readSteps(in, depth);
    return new Step.Branch(compares, then, readSteps(in, depth));
  }

  private static RangeCompare readCompare(ByteReader in) throws MalformedException {
    int target = in.u8();
    int relation = in.u8();
    if (target >= TARGETS.size() || relation >= RELATIONS.size()) {
      throw new MalformedException("a condition of unknown kind " + target + ", " + relation);
    }
    KeyRange range = readRange(in);
    return TARGETS.get(target) == RangeCompare.Target.VALUE
        ? RangeCompare.value(range, RELATIONS.get(relation), in.bytes(StoreLimits.MAX_VALUE_BYTES))
        : RangeCompare.number(range, TARGETS.get(target), RELATIONS.get(relation), in.i64());
  }

  private static List<Step> readSteps(ByteReader in, int depth) throws MalformedException {
    int count = in.u8();
    List<Step> steps = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      int kind = in.u8();
      steps.add(
          switch (kind) {
            case PUT -> new Step.Put(StoreCodec.readKey(in), in.i64(), readValue(in), in.bool());
            case DELETE -> new Step.Delete(readRange(in), in.bool());
            case READ ->
                new Step.Read(
                    readRange(in), in.count(StoreLimits.MAX_READ_ROWS), in.readPosition());
            case BRANCH -> readBranch(in, depth + 1);
            default -> throw new MalformedException("a step of unknown kind " + kind);
          });
    }
    return steps;
  }

  private static @Nullable Bytes readValue(ByteReader in) throws MalformedException {
    return in.bool() ? in.bytes(StoreLimits.MAX_VALUE_BYTES) : null;
  }

  private static KeyRange readRange(ByteReader in) throws MalformedException {
    Bytes from = in.bytes(KeyRange.MAX_END_BYTES);
    return new KeyRange(from, in.bool() ? in.bytes(KeyRange.MAX_END_BYTES) : null);
  }
}
