package org.rale.wire;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.MalformedException;
import org.rale.dstore.Item;
import org.rale.dstore.StepResult;
import org.rale.dstore.StepResult.KeyItem;
import org.rale.dstore.StoreLimits;
import org.rale.request.Limits;

/** Encodes and decodes the results of a nested transaction's steps: u8 kind, then the fields. */
final class StepResults {
  private static final int STORED = 1;
  private static final int DELETED = 2;
  private static final int FOUND = 3;
  private static final int BRANCH = 4;

  private StepResults() {}

  static void write(ByteWriter out, StepResult.Branch branch) {
    out.bool(branch.succeeded()).u8(branch.results().size());
    for (StepResult result : branch.results()) {
      switch (result) {
        case StepResult.Stored(KeyItem previous) ->
            write(out.u8(STORED), previous == null ? List.of() : List.of(previous));
        case StepResult.Deleted(int count, List<KeyItem> previous) ->
            write(out.u8(DELETED).i32(count), previous);
        case StepResult.Found(List<KeyItem> items, int count) ->
            write(out.u8(FOUND).i32(count), items);
        case StepResult.Branch inner -> write(out.u8(BRANCH), inner);
      }
    }
  }

  private static void write(ByteWriter out, List<KeyItem> items) {
    out.i32(items.size());
    for (KeyItem each : items) {
      Item item = each.item();
      out.bytes(each.key()).bytes(item.value());
      out.i64(item.revision()).i64(item.createdRevision()).i64(item.version()).i64(item.lease());
    }
  }

  static StepResult.Branch read(ByteReader in) throws MalformedException {
    return read(in, 1);
  }

  private static StepResult.Branch read(ByteReader in, int depth) throws MalformedException {
    if (depth > StoreLimits.MAX_NESTED_DEPTH) {
      throw new MalformedException(
          "a result of more than " + StoreLimits.MAX_NESTED_DEPTH + " levels");
    }
    boolean succeeded = in.bool();
    int count = in.u8();
    List<StepResult> results = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      int kind = in.u8();
      results.add(
          switch (kind) {
            case STORED -> new StepResult.Stored(first(readItems(in)));
            case DELETED ->
                new StepResult.Deleted(in.count(StoreLimits.MAX_TXN_DELETES), readItems(in));
            case FOUND -> {
              int found = in.count(Integer.MAX_VALUE);
              yield new StepResult.Found(readItems(in), found);
            }
            case BRANCH -> read(in, depth + 1);
            default -> throw new MalformedException("a result of unknown kind " + kind);
          });
    }
    return new StepResult.Branch(succeeded, results);
  }

  private static @Nullable KeyItem first(List<KeyItem> items) {
    return items.isEmpty() ? null : items.getFirst();
  }

  private static List<KeyItem> readItems(ByteReader in) throws MalformedException {
    int count = in.count(StoreLimits.MAX_READ_ROWS);
    List<KeyItem> items = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      items.add(
          new KeyItem(
              in.bytes(Limits.MAX_KEY_BYTES),
              new Item(
                  in.bytes(Limits.MAX_VALUE_BYTES),
                  in.readPosition(),
                  in.readPosition(),
                  in.readPosition(),
                  in.readPosition())));
    }
    return items;
  }
}
