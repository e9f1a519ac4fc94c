package org.rale.wire;

import java.util.ArrayList;
import java.util.List;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.MalformedException;
import org.rale.wire.LeaseMessage.Noted;
import org.rale.wire.LeaseMessage.Query;
import org.rale.wire.LeaseMessage.Renewal;
import org.rale.wire.LeaseMessage.Renewed;
import org.rale.wire.LeaseMessage.Report;
import org.rale.wire.LeaseMessage.Summary;

/**
 * Encodes and decodes the messages about leases: u8 kind, u64 term, then the fields in the order of
 * the record. The package documentation lists them.
 */
final class LeaseCodec {
  private static final int RENEWED = 1;
  private static final int NOTED = 2;
  private static final int SUMMARY = 3;
  private static final int QUERY = 4;
  private static final int REPORT = 5;

  private static final int RENEWAL_BYTES = 3 * Long.BYTES + Integer.BYTES;

  private LeaseCodec() {}

  /** Returns the length of the message's list, in bytes. */
  static long listBytes(LeaseMessage message) {
    return switch (message) {
      case Renewed renewed -> (long) Long.BYTES * renewed.leases().size();
      case Summary summary -> (long) RENEWAL_BYTES * summary.renewals().size();
      case Report report -> (long) RENEWAL_BYTES * report.renewals().size();
      case Noted _, Query _ -> 0;
    };
  }

  static void write(ByteWriter out, LeaseMessage message) {
    switch (message) {
      case Renewed(long term, long number, List<Long> leases) -> {
        out.u8(RENEWED).i64(term).i64(number).i32(leases.size());
        leases.forEach(out::i64);
      }
      case Noted(long term, long number) -> out.u8(NOTED).i64(term).i64(number);
      case Summary(long term, long number, long index, List<Renewal> renewals) ->
          write(out.u8(SUMMARY).i64(term).i64(number).i64(index), renewals);
      case Report report -> {
        out.u8(REPORT).i64(report.term()).i64(report.completeBefore()).i64(report.summaryIndex());
        write(out.i64(report.forgottenTerm()), report.renewals());
      }
      case Query(long term) -> out.u8(QUERY).i64(term);
    }
  }

  private static void write(ByteWriter out, List<Renewal> renewals) {
    out.i32(renewals.size());
    for (Renewal renewal : renewals) {
      out.i64(renewal.lease()).i64(renewal.term()).i64(renewal.number()).i32(age(renewal.ageMs()));
    }
  }

  /** An age that does not fit is written as a negative number of seconds, rounded down. */
  private static int age(long ms) {
    return (int)
        (ms / 1_000 * 1_000 > Integer.MAX_VALUE ? -ms / 1_000 : Math.min(ms, Integer.MAX_VALUE));
  }

  private static long readAgeMs(ByteReader in) throws MalformedException {
    int written = in.i32();
    long ms = written < 0 ? -1_000L * written : written;
    if (ms > Renewal.MAX_AGE_MS || age(ms) != written) {
      throw new MalformedException("a renewal with an age of " + written);
    }
    return ms;
  }

  static LeaseMessage read(ByteReader in) throws MalformedException {
    int kind = in.u8();
    long term = in.readPosition();
    return switch (kind) {
      case RENEWED -> new Renewed(term, in.readPosition(), readLeases(in));
      case NOTED -> new Noted(term, in.readPosition());
      case SUMMARY ->
          new Summary(term, in.readPosition(), in.readPosition(), readRenewals(term, in));
      case QUERY -> new Query(term);
      case REPORT ->
          new Report(
              term,
              in.readPosition(),
              in.readPosition(),
              in.readPosition(),
              readRenewals(term, in));
      default -> throw new MalformedException("a message about leases of unknown kind " + kind);
    };
  }

  private static List<Long> readLeases(ByteReader in) throws MalformedException {
    int count = in.count(in.remaining() / Long.BYTES);
    List<Long> leases = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      leases.add(in.readPosition());
    }
    return leases;
  }

  private static List<Renewal> readRenewals(long term, ByteReader in) throws MalformedException {
    int count = in.count(in.remaining() / RENEWAL_BYTES);
    List<Renewal> renewals = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      Renewal renewal =
          new Renewal(in.readPosition(), in.readPosition(), in.readPosition(), readAgeMs(in));
      if (renewal.term() > term) {
        // Such a renewal would outrank every real one of its lease (S-17).
        throw new MalformedException(
            "a renewal of term " + renewal.term() + " in a message of term " + term);
      }
      renewals.add(renewal);
    }
    return renewals;
  }
}
