package org.rale.dstore;

import java.util.stream.Stream;
import org.rale.bytes.Bytes;

/**
 * The limits that depend on the format of the table. All nodes must apply a command alike (S-20),
 * so those of {@link StoreLimits} hold only from the first command of format 5 on.
 *
 * <p>Before format 5, the limits are 1 MiB for a value, a day and 1,000 keys for a lease, and
 * 10,000 keys for a deletion.
 */
public record FormatLimits(
    int valueBytes, int txnBytes, int txnDeletes, int leaseKeys, long leaseTtlMs) {
  /** The limits of formats 1 to 4. */
  public static final FormatLimits FORMER =
      new FormatLimits(1 << 20, StoreLimits.MAX_KEY_BYTES + (1 << 20), 10_000, 1_000, 86_400_000);

  private static final FormatLimits PRESENT =
      new FormatLimits(
          StoreLimits.MAX_VALUE_BYTES,
          StoreLimits.MAX_TXN_BYTES,
          StoreLimits.MAX_TXN_DELETES,
          StoreLimits.MAX_LEASE_KEYS,
          StoreLimits.MAX_LEASE_TTL_MS);

  /** Returns the limits of a table in this format. */
  public static FormatLimits of(int format) {
    return format < StoreCodec.FORMAT_5 ? FORMER : PRESENT;
  }

  /** Returns whether the command itself is within these limits, whatever it does to the table. */
  public boolean admit(StoreCommand command) {
    return switch (command) {
      case StoreCommand.OfKey ofKey -> ofKey.value().length() <= valueBytes;
      case StoreCommand.LeaseGrant grant -> grant.ttlMs() <= leaseTtlMs;
      case StoreCommand.Txn txn -> {
        long bytes = txn.payloadBytes();
        yield bytes <= valueBytes || (bytes <= txnBytes && longest(values(txn)) <= valueBytes);
      }
      case StoreCommand.NestedTxn(_, Step.Branch txn) -> {
        long bytes = txn.payloadBytes();
        yield bytes <= valueBytes || (bytes <= txnBytes && longest(values(txn)) <= valueBytes);
      }
      case StoreCommand.Compact _,
          StoreCommand.Advance _,
          StoreCommand.LeaseRevoke _,
          StoreCommand.OfLeader _ ->
          true;
    };
  }

  private static Stream<Bytes> values(StoreCommand.Txn txn) {
    Stream<TxnOp> steps = Stream.concat(txn.then().stream(), txn.otherwise().stream());
    return Stream.concat(txn.compares().stream().map(Compare::value), steps.map(TxnOp::value));
  }

  private static Stream<Bytes> values(Step step) {
    return switch (step) {
      case Step.Put put -> Stream.ofNullable(put.value());
      case Step.Branch branch -> {
        Stream<Step> steps = Stream.concat(branch.then().stream(), branch.otherwise().stream());
        yield Stream.concat(
            branch.compares().stream().map(RangeCompare::value),
            steps.flatMap(FormatLimits::values));
      }
      case Step.Delete _, Step.Read _ -> Stream.empty();
    };
  }

  private static int longest(Stream<Bytes> values) {
    return values.mapToInt(Bytes::length).max().orElse(0);
  }
}
