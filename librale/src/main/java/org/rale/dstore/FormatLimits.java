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

  /** Whether the command itself is within these limits, whatever it does to the table. */
  public boolean admit(StoreCommand command) {
    if (command instanceof StoreCommand.OfKey ofKey) {
      return ofKey.value().length() <= valueBytes;
    }
    if (command instanceof StoreCommand.LeaseGrant grant) {
      return grant.ttlMs() <= leaseTtlMs;
    }
    long bytes = command.payloadBytes();
    return bytes <= valueBytes || (bytes <= txnBytes && longestValue(command) <= valueBytes);
  }

  private static int longestValue(StoreCommand command) {
    if (command instanceof StoreCommand.Txn txn) {
      Stream<TxnOp> steps = Stream.concat(txn.then().stream(), txn.otherwise().stream());
      return longest(
          Stream.concat(txn.compares().stream().map(Compare::value), steps.map(TxnOp::value)));
    }
    return longest(values(((StoreCommand.NestedTxn) command).txn()));
  }

  private static Stream<Bytes> values(Step step) {
    if (step instanceof Step.Branch branch) {
      Stream<Step> steps = Stream.concat(branch.then().stream(), branch.otherwise().stream());
      return Stream.concat(
          branch.compares().stream().map(RangeCompare::value), steps.flatMap(FormatLimits::values));
    }
    return step instanceof Step.Put put ? Stream.ofNullable(put.value()) : Stream.empty();
  }

  private static int longest(Stream<Bytes> values) {
    return values.mapToInt(Bytes::length).max().orElse(0);
  }
}
