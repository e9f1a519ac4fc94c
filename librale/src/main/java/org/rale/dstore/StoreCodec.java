package org.rale.dstore;

import org.jspecify.annotations.Nullable;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;

/**
 * Encodes and decodes commands. {@link OutcomeCodec} does the same for their outcomes.
 *
 * <pre>
 * command   u8 format, u8 kind, origin, then by kind
 *           format 1:
 *             1 put      u32 key length, key, u32 value length, value
 *             2 cas      u32 key length, key, u64 expected revision, u32 value length, value
 *             3 delete   u32 key length, key
 *           format 2:
 *             1 put      u32 key length, key, u64 lease, not 0, u32 value length, value
 *             2 cas      u32 key length, key, u64 expected revision, u64 lease, not 0,
 *                          u32 value length, value
 *             4 txn      see TxnCodec
 *             5 grant    u64 ttl in ms
 *             6 revoke   u64 lease
 *             7 expire   u64 lease; it has no origin
 *           format 3:
 *             8 nested   see StepCodec
 *             9 compact  u64 revision
 *           format 4:
 *            10 skip     u64 random number; it has no origin
 *           format 5:
 *            11 advance  u64 revision
 *             1, 2, 4, 5, 8 as above, if they exceed {@link FormatLimits#FORMER}; a put or cas always
 *               has the lease, 0 for none
 *           format 6:
 *             5 grant    u8 kind, not 0, u56 ttl in ms
 *            12 allow    nothing; it has no origin
 * origin    u8 0, or u8 1, u64 client high, u64 client low, u64 sequence, u64 acknowledged,
 *             u8 retry, u64 since
 * </pre>
 *
 * <p>A command is always encoded in the lowest format that can express it. So each command has
 * exactly one encoding, and programs that know only an older format can read everything that they
 * could have written themselves. A command of a newer format is refused: a node that doesn't
 * understand an entry must not skip it, or its state would differ from that of the others (S-20).
 */
public final class StoreCodec {
  /** The format of commands that every program knows. */
  public static final int FIRST_FORMAT = 1;

  /** The newest format that this program knows. */
  public static final int FORMAT = 6;

  /** The format that added the {@link LeaseKind}s. */
  public static final int LEASE_KINDS_FORMAT = 6;

  /** The format that added {@link DStore#revision}, and raised the {@link FormatLimits}. */
  public static final int FORMAT_5 = 5;

  /** The format that added lease ids that no other cluster has. */
  public static final int LEASE_IDS_FORMAT = 4;

  /** The format that added nested transactions and COMPACT. */
  public static final int NESTED_FORMAT = 3;

  /** The format that added transactions and leases. */
  static final int TXN_FORMAT = 2;

  /** The position of the origin, after format and kind. */
  private static final int ORIGIN_AT = 2;

  /** The size of an origin, without the byte that says whether there is one. */
  private static final int ORIGIN_BYTES = 5 * Long.BYTES + 1;

  private static final int PUT = 1;
  private static final int COMPARE_AND_SET = 2;
  private static final int DELETE = 3;
  private static final int TXN = 4;
  private static final int GRANT = 5;
  private static final int REVOKE = 6;
  private static final int EXPIRE = 7;
  private static final int NESTED_TXN = 8;
  private static final int COMPACT = 9;
  private static final int SKIP_LEASE_IDS = 10;
  private static final int ADVANCE = 11;
  private static final int ALLOW_LEASE_KINDS = 12;

  /**
   * An upper limit for the size of everything but key and value: format, kind, origin, lengths,
   * expected revision and lease.
   */
  private static final int COMMAND_OVERHEAD = 80;

  private StoreCodec() {}

  /** Returns the format in which the command is encoded. */
  public static int formatOf(StoreCommand command) {
    int ofKind =
        switch (command) {
          case StoreCommand.Put put -> put.lease() == 0 ? FIRST_FORMAT : TXN_FORMAT;
          case StoreCommand.CompareAndSet cas -> cas.lease() == 0 ? FIRST_FORMAT : TXN_FORMAT;
          case StoreCommand.Delete _ -> FIRST_FORMAT;
          case StoreCommand.Txn _, StoreCommand.LeaseRevoke _, StoreCommand.LeaseExpire _ ->
              TXN_FORMAT;
          case StoreCommand.LeaseGrant grant ->
              grant.kind() == LeaseKind.ORDINARY ? TXN_FORMAT : LEASE_KINDS_FORMAT;
          case StoreCommand.NestedTxn _, StoreCommand.Compact _ -> NESTED_FORMAT;
          case StoreCommand.SkipLeaseIds _ -> LEASE_IDS_FORMAT;
          case StoreCommand.Advance _ -> FORMAT_5;
          case StoreCommand.AllowLeaseKinds _ -> LEASE_KINDS_FORMAT;
        };
    return FormatLimits.FORMER.admit(command) ? ofKind : Math.max(ofKind, FORMAT_5);
  }

  /**
   * Encodes a command.
   *
   * @throws IllegalArgumentException if a key, a value or a number is out of bounds. Callers must
   *     check clients' commands before, because everything in the log must be applicable
   */
  public static Bytes encode(StoreCommand command) {
    return switch (command) {
      case StoreCommand.Put put -> {
        ByteWriter out = begin(PUT, command, overhead(put)).bytes(checkedKey(put.key()));
        yield lease(out, put, put.lease()).bytes(checked(put.value())).finish();
      }
      case StoreCommand.CompareAndSet cas -> {
        ByteWriter out = begin(COMPARE_AND_SET, command).bytes(checkedKey(cas.key()));
        out.i64(checked(cas.expected(), "expected revision"));
        yield lease(out, cas, cas.lease()).bytes(checked(cas.value())).toBytes();
      }
      case StoreCommand.Delete(_, Bytes key) ->
          begin(DELETE, command).bytes(checkedKey(key)).toBytes();
      case StoreCommand.Txn txn -> {
        checkFault(txn.fault());
        ByteWriter out = begin(TXN, command);
        TxnCodec.write(txn, out);
        yield out.toBytes();
      }
      case StoreCommand.NestedTxn nested -> {
        checkFault(nested.fault());
        ByteWriter out = begin(NESTED_TXN, command);
        StepCodec.write(nested.txn(), out);
        yield out.toBytes();
      }
      case StoreCommand.LeaseGrant(_, long ttlMs, LeaseKind kind) -> {
        if (ttlMs < StoreLimits.MIN_LEASE_TTL_MS || ttlMs > StoreLimits.MAX_LEASE_TTL_MS) {
          throw new IllegalArgumentException("a lease of " + ttlMs + " ms");
        }
        yield begin(GRANT, command).i64(kind.pack(ttlMs)).toBytes();
      }
      case StoreCommand.LeaseRevoke(_, long lease) ->
          begin(REVOKE, command).i64(checked(lease, "lease")).toBytes();
      case StoreCommand.LeaseExpire(long lease) ->
          begin(EXPIRE, command).i64(checked(lease, "lease")).toBytes();
      case StoreCommand.Compact(_, long revision) ->
          begin(COMPACT, command).i64(checked(revision, "revision")).toBytes();
      case StoreCommand.Advance(_, long revision) ->
          begin(ADVANCE, command).i64(checked(revision, "revision")).toBytes();
      case StoreCommand.SkipLeaseIds(long random) ->
          begin(SKIP_LEASE_IDS, command).i64(checked(random, "number")).toBytes();
      case StoreCommand.AllowLeaseKinds _ -> begin(ALLOW_LEASE_KINDS, command).toBytes();
    };
  }

  private static void checkFault(@Nullable String fault) {
    if (fault != null) {
      throw new IllegalArgumentException("a transaction with " + fault);
    }
  }

  /** Writes the lease, unless the command is in format 1. */
  private static ByteWriter lease(ByteWriter out, StoreCommand command, long lease) {
    return formatOf(command) == FIRST_FORMAT ? out : out.i64(checked(lease, "lease"));
  }

  /**
   * Decodes a command.
   *
   * @throws MalformedException if the bytes are no valid command, or one of a newer format
   */
  public static StoreCommand decode(Bytes bytes) throws MalformedException {
    ByteReader reader = new ByteReader(bytes);
    int format = reader.u8();
    checkFormat(format, "a command");
    int kind = reader.u8();
    Origin origin = readOrigin(reader);
    StoreCommand command =
        switch (format) {
          case FIRST_FORMAT -> readFirst(kind, origin, reader);
          case TXN_FORMAT -> readSecond(kind, origin, reader);
          case NESTED_FORMAT -> readThird(kind, origin, reader);
          case LEASE_IDS_FORMAT -> readFourth(kind, origin, reader);
          case FORMAT_5 -> readFifth(kind, origin, reader);
          default -> readSixth(kind, origin, reader);
        };
    reader.finish();
    if (formatOf(command) != format) {
      throw new MalformedException(
          "a command in format " + format + " that belongs in format " + formatOf(command));
    }
    return command;
  }

  /**
   * Returns the position of the key in an encoded command, or -1 if it has none. The bytes need not
   * be a valid command; the result is then of no use, but the key that it points to lies within the
   * array.
   */
  static int keyAt(byte[] command) {
    boolean ofKey = command.length > ORIGIN_AT && command[1] >= PUT && command[1] <= DELETE;
    if (!ofKey) {
      return -1;
    }
    int at = ORIGIN_AT + 1 + (command[ORIGIN_AT] == 0 ? 0 : ORIGIN_BYTES) + Integer.BYTES;
    if (at > command.length) {
      return -1;
    }
    int length = keyLength(command, at);
    return length > 0 && length <= command.length - at ? at : -1;
  }

  /**
   * Returns the length of the key at the position that {@link #keyAt} returned; it is stored just
   * before the key.
   */
  static int keyLength(byte[] command, int at) {
    return command[at - 4] << 24
        | (command[at - 3] & 0xff) << 16
        | (command[at - 2] & 0xff) << 8
        | (command[at - 1] & 0xff);
  }

  private static StoreCommand readFirst(int kind, Origin origin, ByteReader reader)
      throws MalformedException {
    Bytes key = readKey(reader);
    return switch (kind) {
      case PUT -> new StoreCommand.Put(origin, key, readValue(reader));
      case COMPARE_AND_SET ->
          new StoreCommand.CompareAndSet(origin, key, reader.readPosition(), readValue(reader));
      case DELETE -> new StoreCommand.Delete(origin, key);
      default -> throw new MalformedException("a command of unknown kind " + kind);
    };
  }

  private static StoreCommand readThird(int kind, Origin origin, ByteReader reader)
      throws MalformedException {
    return switch (kind) {
      case NESTED_TXN -> new StoreCommand.NestedTxn(origin, StepCodec.read(reader));
      case COMPACT -> new StoreCommand.Compact(origin, reader.readPosition());
      default -> throw new MalformedException("a command of unknown kind " + kind);
    };
  }

  private static StoreCommand readFourth(int kind, Origin origin, ByteReader reader)
      throws MalformedException {
    if (kind != SKIP_LEASE_IDS) {
      throw new MalformedException("a command of unknown kind " + kind);
    }
    if (origin.isPresent()) {
      throw new MalformedException("a client that skips lease ids");
    }
    return new StoreCommand.SkipLeaseIds(reader.readPosition());
  }

  private static StoreCommand readFifth(int kind, Origin origin, ByteReader reader)
      throws MalformedException {
    return switch (kind) {
      case ADVANCE -> new StoreCommand.Advance(origin, reader.readPosition());
      case NESTED_TXN -> readThird(kind, origin, reader);
      default -> readSecond(kind, origin, reader);
    };
  }

  private static StoreCommand readSixth(int kind, Origin origin, ByteReader reader)
      throws MalformedException {
    if (kind != ALLOW_LEASE_KINDS) {
      return readSecond(kind, origin, reader);
    }
    if (origin.isPresent()) {
      throw new MalformedException("a client that changes the format");
    }
    return new StoreCommand.AllowLeaseKinds();
  }

  private static StoreCommand readSecond(int kind, Origin origin, ByteReader reader)
      throws MalformedException {
    return switch (kind) {
      case PUT -> {
        Bytes key = readKey(reader);
        long lease = reader.readPosition();
        yield new StoreCommand.Put(origin, key, readValue(reader), lease);
      }
      case COMPARE_AND_SET -> {
        Bytes key = readKey(reader);
        long expected = reader.readPosition();
        long lease = reader.readPosition();
        yield new StoreCommand.CompareAndSet(origin, key, expected, readValue(reader), lease);
      }
      case TXN -> TxnCodec.read(origin, reader);
      case GRANT -> {
        long packed = reader.readPosition();
        long ttlMs = LeaseKind.ttlMs(packed);
        if (ttlMs < StoreLimits.MIN_LEASE_TTL_MS || ttlMs > StoreLimits.MAX_LEASE_TTL_MS) {
          throw new MalformedException("a lease of " + ttlMs + " ms");
        }
        yield new StoreCommand.LeaseGrant(origin, ttlMs, LeaseKind.of(packed));
      }
      case REVOKE -> new StoreCommand.LeaseRevoke(origin, reader.readPosition());
      case EXPIRE -> {
        if (origin.isPresent()) {
          throw new MalformedException("a client that lets a lease expire");
        }
        yield new StoreCommand.LeaseExpire(reader.readPosition());
      }
      default -> throw new MalformedException("a command of unknown kind " + kind);
    };
  }

  /** Returns the exact size of all but key and value, which saves the commonest command a copy. */
  private static int overhead(StoreCommand.Put put) {
    int origin = put.origin().isPresent() ? 2 + 5 * Long.BYTES : 1;
    int lease = formatOf(put) == FIRST_FORMAT ? 0 : Long.BYTES;
    return 2 + origin + lease + 2 * Integer.BYTES;
  }

  private static ByteWriter begin(int kind, StoreCommand command) {
    return begin(kind, command, COMMAND_OVERHEAD);
  }

  private static ByteWriter begin(int kind, StoreCommand command, int overhead) {
    int capacity = overhead + (int) Math.min(command.payloadBytes(), 1 << 21);
    ByteWriter writer = new ByteWriter(capacity).u8(formatOf(command)).u8(kind);
    write(command.origin(), writer);
    return writer;
  }

  static Bytes checkedKey(Bytes key) {
    if (key.isEmpty() || key.length() > StoreLimits.MAX_KEY_BYTES) {
      throw new IllegalArgumentException("a key of " + key.length() + " bytes");
    }
    return key;
  }

  static Bytes readKey(ByteReader reader) throws MalformedException {
    Bytes key = reader.bytes(StoreLimits.MAX_KEY_BYTES);
    if (key.isEmpty()) {
      throw new MalformedException("a command with an empty key");
    }
    return key;
  }

  private static void write(Origin origin, ByteWriter writer) {
    writer.bool(origin.isPresent());
    if (origin.isPresent()) {
      if (origin.sequence() == 0) {
        throw new IllegalArgumentException("a sequence of 0: sequences begin with 1");
      }
      writer
          .i64(origin.clientHigh())
          .i64(origin.clientLow())
          .i64(checked(origin.sequence(), "sequence"))
          .i64(checked(origin.acknowledged(), "acknowledged sequence"))
          .bool(origin.retry())
          .i64(checked(origin.since(), "index that a change was sent after"));
    }
  }

  private static Origin readOrigin(ByteReader reader) throws MalformedException {
    if (!reader.bool()) {
      return Origin.NONE;
    }
    Origin origin =
        new Origin(
            reader.i64(),
            reader.i64(),
            reader.readPosition(),
            reader.readPosition(),
            reader.bool(),
            reader.readPosition());
    if (!origin.isPresent()) {
      throw new MalformedException("an origin with client id 0");
    }
    if (origin.sequence() == 0) {
      throw new MalformedException("an origin with sequence 0");
    }
    return origin;
  }

  private static Bytes readValue(ByteReader reader) throws MalformedException {
    return reader.bytes(StoreLimits.MAX_VALUE_BYTES);
  }

  static Bytes checked(Bytes value) {
    if (value.length() > StoreLimits.MAX_VALUE_BYTES) {
      throw new IllegalArgumentException("a value of " + value.length() + " bytes");
    }
    return value;
  }

  static long checked(long number, String name) {
    if (number < 0) {
      throw new IllegalArgumentException("a negative " + name + ": " + number);
    }
    return number;
  }

  static void checkFormat(int format, String what) throws MalformedException {
    if (format > FORMAT) {
      throw new MalformedException(
          what
              + " in format "
              + format
              + ", newer than format "
              + FORMAT
              + " of this program: update the program on this node");
    }
    if (format < FIRST_FORMAT) {
      throw new MalformedException(what + " in unknown format " + format);
    }
  }
}
