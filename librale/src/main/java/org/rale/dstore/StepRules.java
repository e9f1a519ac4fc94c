package org.rale.dstore;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/** Checks nested transactions: their size, and that no key is changed twice. */
final class StepRules {
  /** The keys that the steps so far put. */
  private final TreeSet<Bytes> puts = new TreeSet<>();

  /** The ranges that they delete. */
  private final List<KeyRange> deletes = new ArrayList<>();

  private StepRules() {}

  /** Returns a text that says why the transaction is invalid, or null if it is valid. */
  static @Nullable String fault(Step.Branch txn) {
    int depth = depth(txn);
    if (depth > StoreLimits.MAX_NESTED_DEPTH) {
      return depth + " levels, more than " + StoreLimits.MAX_NESTED_DEPTH;
    }
    int longest = longestList(txn);
    if (longest > StoreLimits.MAX_TXN_PARTS) {
      return longest + " steps or conditions in a list, more than " + StoreLimits.MAX_TXN_PARTS;
    }
    int parts = parts(txn);
    if (parts > StoreLimits.MAX_NESTED_PARTS) {
      return parts + " steps and conditions, more than " + StoreLimits.MAX_NESTED_PARTS;
    }
    long bytes = payloadBytes(txn);
    if (bytes > StoreLimits.MAX_TXN_BYTES) {
      return bytes + " bytes, more than " + StoreLimits.MAX_TXN_BYTES;
    }
    String bad = outOfBounds(txn);
    if (bad != null) {
      return bad;
    }
    Bytes twice = changedTwice(txn);
    return twice == null ? null : "key " + twice.toText() + " changed twice";
  }

  /** Returns a key that would be changed twice, or null. */
  static @Nullable Bytes changedTwice(Step.Branch txn) {
    Bytes twice = new StepRules().takeAll(txn.then());
    return twice == null ? new StepRules().takeAll(txn.otherwise()) : twice;
  }

  /** Returns the same for a transaction that goes into the log. */
  static @Nullable String faultInLog(Step.Branch txn) {
    // Nodes retain different revisions, but must all compute the same result.
    return oldestRead(txn) != 0 ? "a read of an older revision, in the log" : fault(txn);
  }

  /** Returns the size of all keys and values, with a bound for everything around them. */
  static long payloadBytes(Step.Branch branch) {
    long bytes = 0;
    for (RangeCompare compare : branch.compares()) {
      bytes += StoreLimits.TXN_PART_BYTES + compare.range().length() + compare.value().length();
    }
    return bytes + payloadBytes(branch.then()) + payloadBytes(branch.otherwise());
  }

  private static long payloadBytes(List<Step> steps) {
    long bytes = 0;
    for (Step step : steps) {
      bytes += StoreLimits.TXN_PART_BYTES + payloadBytes(step);
    }
    return bytes;
  }

  private static long payloadBytes(Step step) {
    return switch (step) {
      case Step.Put(Bytes key, _, Bytes value, _) ->
          (long) key.length() + (value == null ? 0 : value.length());
      case Step.Delete delete -> delete.range().length();
      case Step.Read read -> read.range().length();
      case Step.Branch branch -> payloadBytes(branch);
    };
  }

  private static List<Step> all(Step.Branch branch) {
    List<Step> steps = new ArrayList<>(branch.then());
    steps.addAll(branch.otherwise());
    return steps;
  }

  private static int depth(Step.Branch branch) {
    int deepest = 0;
    for (Step step : all(branch)) {
      deepest = Math.max(deepest, step instanceof Step.Branch inner ? depth(inner) : 0);
    }
    return 1 + deepest;
  }

  private static int longestList(Step.Branch branch) {
    int longest = Math.max(branch.compares().size(), branch.then().size());
    longest = Math.max(longest, branch.otherwise().size());
    for (Step step : all(branch)) {
      longest = Math.max(longest, step instanceof Step.Branch inner ? longestList(inner) : 0);
    }
    return longest;
  }

  private static int parts(Step.Branch branch) {
    int parts = branch.compares().size();
    for (Step step : all(branch)) {
      parts += 1 + (step instanceof Step.Branch inner ? parts(inner) : 0);
    }
    return parts;
  }

  /** Returns what is wrong with a single part, or null. */
  private static @Nullable String outOfBounds(Step.Branch branch) {
    for (RangeCompare compare : branch.compares()) {
      if (isTooLong(compare.range()) || compare.value().length() > StoreLimits.MAX_VALUE_BYTES) {
        return "a key or value that is too long";
      }
    }
    for (Step step : all(branch)) {
      String bad = outOfBounds(step);
      if (bad != null) {
        return bad;
      }
    }
    return null;
  }

  private static @Nullable String outOfBounds(Step step) {
    return switch (step) {
      case Step.Put put -> outOfBounds(put);
      case Step.Read(KeyRange range, int limit, long at, _) ->
          limit < 0 || limit > StoreLimits.MAX_READ_ROWS || at < 0
              ? "a read of " + limit + " keys at revision " + at
              : isTooLong(range) ? "a key that is too long" : null;
      case Step.Delete(KeyRange range, _) -> isTooLong(range) ? "a key that is too long" : null;
      case Step.Branch branch -> outOfBounds(branch);
    };
  }

  private static @Nullable String outOfBounds(Step.Put put) {
    Bytes value = put.value();
    if (put.key().isEmpty()) {
      return "an empty key";
    }
    if (put.lease() < Step.KEEP_LEASE) {
      return "a negative lease";
    }
    return put.key().length() > StoreLimits.MAX_KEY_BYTES
            || (value != null && value.length() > StoreLimits.MAX_VALUE_BYTES)
        ? "a key or value that is too long"
        : null;
  }

  private static boolean isTooLong(KeyRange range) {
    Bytes end = range.end();
    return range.from().length() > KeyRange.MAX_END_BYTES
        || (end != null && end.length() > KeyRange.MAX_END_BYTES);
  }

  /** Returns the lowest revision that a step reads; 0 if all read the present. */
  static long oldestRead(Step.Branch branch) {
    long oldest = 0;
    for (Step step : all(branch)) {
      long at =
          switch (step) {
            case Step.Read read -> read.at();
            case Step.Branch inner -> oldestRead(inner);
            case Step.Put _, Step.Delete _ -> 0;
          };
      oldest = oldest == 0 ? at : at == 0 ? oldest : Math.min(oldest, at);
    }
    return oldest;
  }

  /** Takes the steps in order. Returns a key that would be changed twice, or null. */
  private @Nullable Bytes takeAll(List<Step> steps) {
    for (Step step : steps) {
      Bytes twice = take(step);
      if (twice != null) {
        return twice;
      }
    }
    return null;
  }

  private @Nullable Bytes take(Step step) {
    StepRules more = new StepRules();
    switch (step) {
      case Step.Put put -> more.puts.add(put.key());
      case Step.Delete delete -> more.deletes.add(delete.range());
      case Step.Read _ -> {}
      case Step.Branch branch -> {
        // Only one of the two lists is carried out, so both may change the same key.
        StepRules other = new StepRules();
        Bytes twice = more.takeAll(branch.then());
        twice = twice == null ? other.takeAll(branch.otherwise()) : twice;
        if (twice != null) {
          return twice;
        }
        more.puts.addAll(other.puts);
        more.deletes.addAll(other.deletes);
      }
    }
    return add(more);
  }

  private @Nullable Bytes add(StepRules more) {
    for (Bytes key : more.puts) {
      if (puts.contains(key) || deletes.stream().anyMatch(range -> range.contains(key))) {
        return key;
      }
    }
    for (KeyRange range : more.deletes) {
      Bytes key = puts.ceiling(range.from());
      if (key != null && range.contains(key)) {
        return key;
      }
    }
    puts.addAll(more.puts);
    deletes.addAll(more.deletes);
    return null;
  }
}
