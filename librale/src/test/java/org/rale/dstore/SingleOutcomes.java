package org.rale.dstore;

import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;

/**
 * Runs {@link OutcomeCodec} outside an image, with a first byte that gives the outcome's format.
 */
final class SingleOutcomes {
  private SingleOutcomes() {}

  /** Encodes an outcome, without the values that a transaction read. */
  static Bytes encode(Outcome outcome) {
    ByteWriter writer = new ByteWriter(32).u8(formatOf(outcome));
    OutcomeCodec.write(outcome, writer);
    return writer.toBytes();
  }

  /**
   * Decodes an outcome.
   *
   * @throws MalformedException if the bytes are no valid outcome, or one of a newer format
   */
  static Outcome decode(Bytes bytes) throws MalformedException {
    ByteReader reader = new ByteReader(bytes);
    int format = reader.u8();
    StoreCodec.checkFormat(format, "an outcome");
    Outcome outcome = OutcomeCodec.read(reader, format);
    reader.finish();
    if (format != formatOf(outcome)) {
      throw new MalformedException(
          "an outcome in format " + format + " that belongs in format " + formatOf(outcome));
    }
    return outcome;
  }

  private static int formatOf(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Stored _, Outcome.Deleted _, Outcome.Mismatch _, Outcome.Forgotten _ ->
          StoreCodec.FIRST_FORMAT;
      case Outcome.Txn _,
          Outcome.LeaseGranted _,
          Outcome.LeaseEnded _,
          Outcome.LeaseMissing _,
          Outcome.LeaseLimit _ ->
          StoreCodec.TXN_FORMAT;
      case Outcome.Applied _, Outcome.Refused _, Outcome.UnknownRevision _, Outcome.Compacted _ ->
          StoreCodec.NESTED_FORMAT;
      case Outcome.NestedTxn _ ->
          throw new IllegalArgumentException("never remembered: " + outcome);
    };
  }
}
