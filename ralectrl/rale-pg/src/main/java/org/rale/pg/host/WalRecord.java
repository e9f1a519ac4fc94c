package org.rale.pg.host;

import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.function.LongConsumer;

/**
 * The record that a {@link WalReader} has just read, until it reads the next. The layouts are those
 * of PostgreSQL's xlogrecord.h, and of the header file that each group of constants names.
 */
public final class WalRecord {
  // XLogRecord
  static final int CHECKSUM = 20;
  static final int HEADER = 24;
  private static final int TRANSACTION = 4;
  private static final int PREVIOUS = 8;
  private static final int INFO = 16;
  private static final int MANAGER = 17;

  /** Enough for the headers of all blocks, and for a commit with 1,000 subtransactions. */
  static final int KEPT_BYTES = 4096;

  // The headers that follow XLogRecord
  private static final int MAX_BLOCK_ID = 32;
  private static final int ID_TOPLEVEL_XID = 252;
  private static final int ID_ORIGIN = 253;
  private static final int ID_DATA_LONG = 254;
  private static final int BLOCK_HAS_IMAGE = 0x10;
  private static final int BLOCK_SAME_RELATION = 0x80;
  private static final int IMAGE_HAS_HOLE = 0x01;
  private static final int IMAGE_COMPRESSED_IN_14 = 0x02;
  private static final int IMAGE_COMPRESSED = 0x1C;

  // xlog_internal.h
  private static final int MAGIC_OF_14 = 0xD10D;
  static final int MAGIC_OF_18 = 0xD118;

  // rmgrlist.h
  private static final int RM_XLOG = 0;
  private static final int RM_XACT = 1;
  private static final int RM_SMGR = 2;
  private static final int RM_DBASE = 4;
  private static final int RM_MULTIXACT = 6;

  // pg_control.h
  private static final int CHECKPOINT_SHUTDOWN = 0x00;
  private static final int CHECKPOINT_ONLINE = 0x10;
  private static final int NEXTOID = 0x30;
  private static final int SWITCH = 0x40;
  private static final int FPI_FOR_HINT = 0xA0;
  private static final int CHECKPOINT_NEXT_XID_UNTIL_18 = 24;
  private static final int CHECKPOINT_NEXT_OID_UNTIL_18 = 32;

  // xact.h
  private static final int XACT_OPERATION = 0x70;
  private static final int XACT_COMMIT = 0x00;
  private static final int XACT_ABORT = 0x20;
  private static final int XACT_COMMIT_PREPARED = 0x30;
  private static final int XACT_ABORT_PREPARED = 0x40;
  private static final int XACT_HAS_INFO = 0x80;
  private static final int XINFO_HAS_DBINFO = 1;
  private static final int XINFO_HAS_SUBXACTS = 2;

  // storage_xlog.h, dbcommands_xlog.h and multixact.h
  private static final int SMGR_TRUNCATE = 0x20;
  private static final int DBASE_FILE_COPY = 0x00;
  private static final int DBASE_WAL_LOG = 0x10;
  private static final int MULTIXACT_CREATE_ID = 0x20;

  private final ByteBuffer bytes;
  private final int magic;

  /**
   * @param bytes the beginning of the record, up to their position
   * @param magic that of its page, which tells the major version
   */
  WalRecord(ByteBuffer bytes, int magic) {
    this.bytes = bytes;
    this.magic = magic;
  }

  /** Returns the LSN at which the record before it begins. */
  public long previous() {
    return bytes.getLong(PREVIOUS);
  }

  /** Returns a transaction ID below which its replay makes all count as used, if it shows one. */
  public OptionalLong nextXid() {
    if (is(RM_XLOG, CHECKPOINT_SHUTDOWN) || is(RM_XLOG, CHECKPOINT_ONLINE)) {
      return magic > MAGIC_OF_18
          ? OptionalLong.empty()
          : OptionalLong.of(bytes.getLong(data() + CHECKPOINT_NEXT_XID_UNTIL_18) & 0xFFFFFFFFL);
    }
    long last = lastSubtransaction().orElse(unsigned(TRANSACTION));
    return last == 0 ? OptionalLong.empty() : OptionalLong.of((last + 1) & 0xFFFFFFFFL);
  }

  /** A subtransaction that has written no WAL shows only in its parent's commit or abort. */
  private OptionalLong lastSubtransaction() {
    int operation = type() & XACT_OPERATION;
    boolean ends =
        operation == XACT_COMMIT
            || operation == XACT_ABORT
            || operation == XACT_COMMIT_PREPARED
            || operation == XACT_ABORT_PREPARED;
    if (manager() != RM_XACT || !ends || (type() & XACT_HAS_INFO) == 0) {
      return OptionalLong.empty();
    }
    int infoAt = data() + Long.BYTES;
    int info = bytes.getInt(infoAt);
    if ((info & XINFO_HAS_SUBXACTS) == 0) {
      return OptionalLong.empty();
    }
    int countAt = infoAt + Integer.BYTES * ((info & XINFO_HAS_DBINFO) == 0 ? 1 : 3);
    // The IDs of the subtransactions are in ascending order.
    int kept = Math.min(bytes.getInt(countAt), (bytes.position() - countAt) / Integer.BYTES - 1);
    return OptionalLong.of(unsigned(countAt + kept * Integer.BYTES));
  }

  /** Returns the ID after that of the multixact which it creates, if it does. */
  public OptionalLong nextMultixact() {
    return is(RM_MULTIXACT, MULTIXACT_CREATE_ID)
        ? OptionalLong.of((unsigned(data()) + 1) & 0xFFFFFFFFL)
        : OptionalLong.empty();
  }

  /** Returns the database whose directory it creates, by either strategy or for a move. */
  public OptionalLong createdDatabase() {
    return is(RM_DBASE, DBASE_FILE_COPY) || (magic > MAGIC_OF_14 && is(RM_DBASE, DBASE_WAL_LOG))
        ? OptionalLong.of(unsigned(data()))
        : OptionalLong.empty();
  }

  /** Returns the database whose local files its replay copies into {@link #createdDatabase}. */
  public OptionalLong copiedDatabase() {
    return is(RM_DBASE, DBASE_FILE_COPY)
        ? OptionalLong.of(unsigned(data() + 2 * Integer.BYTES))
        : OptionalLong.empty();
  }

  /**
   * Names each database whose pages it changes by more than hints, or whose files it truncates,
   * replaces or removes. A relation is created or dropped only together with a change of pg_class.
   */
  public void forEachChangedDatabase(LongConsumer action) {
    if (manager() == RM_DBASE) {
      action.accept(unsigned(data()));
    } else if (is(RM_SMGR, SMGR_TRUNCATE)) {
      action.accept(unsigned(data() + 2 * Integer.BYTES));
    } else if (!is(RM_XLOG, FPI_FOR_HINT)) {
      forEachDatabaseOfBlocks(action);
    }
  }

  private void forEachDatabaseOfBlocks(LongConsumer action) {
    int compressed = magic > MAGIC_OF_14 ? IMAGE_COMPRESSED : IMAGE_COMPRESSED_IN_14;
    // The headers end where only the contents that they have announced are left.
    int announced = 0;
    for (int at = HEADER; at + announced < bytes.getInt(0) && byteAt(at) <= MAX_BLOCK_ID; ) {
      int flags = byteAt(at + 1);
      announced += bytes.getChar(at + 2);
      at += 4;
      if ((flags & BLOCK_HAS_IMAGE) != 0) {
        int image = byteAt(at + 4);
        announced += bytes.getChar(at);
        at += (image & IMAGE_HAS_HOLE) != 0 && (image & compressed) != 0 ? 7 : 5;
      }
      if ((flags & BLOCK_SAME_RELATION) == 0) {
        action.accept(unsigned(at + Integer.BYTES));
        at += 3 * Integer.BYTES;
      }
      at += Integer.BYTES;
    }
  }

  boolean switchesSegment() {
    return is(RM_XLOG, SWITCH);
  }

  /** Returns the OID after those that it reserves, if it reserves any. */
  OptionalLong endOfReservedOids() {
    return is(RM_XLOG, NEXTOID) ? OptionalLong.of(unsigned(data())) : OptionalLong.empty();
  }

  boolean isShutdown() {
    return is(RM_XLOG, CHECKPOINT_SHUTDOWN);
  }

  /** Returns the next OID of a checkpoint; empty if the layout is not known. */
  OptionalLong nextOidOfCheckpoint() {
    return magic > MAGIC_OF_18
        ? OptionalLong.empty()
        : OptionalLong.of(unsigned(data() + CHECKPOINT_NEXT_OID_UNTIL_18));
  }

  /** Returns where the data begin in a record that has no blocks. */
  private int data() {
    int at = HEADER;
    at += byteAt(at) == ID_ORIGIN ? 1 + Short.BYTES : 0;
    at += byteAt(at) == ID_TOPLEVEL_XID ? 1 + Integer.BYTES : 0;
    return at + 1 + (byteAt(at) == ID_DATA_LONG ? Integer.BYTES : 1);
  }

  private boolean is(int manager, int type) {
    return manager() == manager && type() == type;
  }

  private int manager() {
    return byteAt(MANAGER);
  }

  private int type() {
    return byteAt(INFO) & 0xF0;
  }

  private int byteAt(int offset) {
    return Byte.toUnsignedInt(bytes.get(offset));
  }

  private long unsigned(int offset) {
    return Integer.toUnsignedLong(bytes.getInt(offset));
  }
}
