package org.rale.pg.host;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The contents of global/pg_control.
 *
 * @param checkpoint the LSN at which the last checkpoint record begins
 * @param minRecoveryPoint the LSN up to which recovery has changed the data files; may be 0
 * @param timeline that of the last checkpoint or of the minimum recovery point, whichever is higher
 * @param inBackup whether recovery has yet to reach the end of a base backup or a rewind
 * @param minimalWal whether the server last ran with wal_level = minimal
 * @param required the least values of the settings that a standby needs for replay
 * @param segmentSize in bytes
 * @param pageSize of the WAL, in bytes
 * @param blockSize of the other files, in bytes
 */
public record ControlFile(
    String system,
    State state,
    long checkpoint,
    long minRecoveryPoint,
    long timeline,
    Counters counters,
    boolean inBackup,
    boolean minimalWal,
    Map<String, Long> required,
    long segmentSize,
    int pageSize,
    int blockSize) {
  /** The number of bytes that PostgreSQL writes atomically. They hold all fields. */
  static final int SIZE = 512;

  private static final double FLOAT_FORMAT = 1234567.0;

  private static final Map<String, String> REQUIRED_LABELS =
      Map.of(
          "max_connections", "max_connections setting",
          "max_worker_processes", "max_worker_processes setting",
          "max_wal_senders", "max_wal_senders setting",
          "max_prepared_transactions", "max_prepared_xacts setting",
          "max_locks_per_transaction", "max_locks_per_xact setting");

  /** The settings that a standby can lower only when it has replayed the primary's change. */
  public static final Set<String> REPLAY_LIMITS = REQUIRED_LABELS.keySet();

  /**
   * What was in use when the last checkpoint began.
   *
   * @param redo the LSN of that moment, at which recovery begins
   * @param nextOid the first OID that was not reserved
   * @param nextXid without its epoch
   */
  public record Counters(long redo, long nextOid, long nextXid, long nextMultixact) {
    static final Counters UNKNOWN = new Counters(0, 0, 0, 0);
  }

  /** PostgreSQL's DBState, in its order. */
  public enum State {
    STARTING_UP,
    SHUT_DOWN,
    SHUT_DOWN_IN_RECOVERY,
    SHUTTING_DOWN,
    IN_CRASH_RECOVERY,
    IN_ARCHIVE_RECOVERY,
    IN_PRODUCTION;

    public boolean isStandby() {
      return this == SHUT_DOWN_IN_RECOVERY || this == IN_ARCHIVE_RECOVERY;
    }
  }

  /**
   * Parses the first fields of the file, which are at the same offsets since PostgreSQL 11, and the
   * sizes of the WAL. The others get their defaults. Returns null if the bytes are not a control
   * file.
   */
  static @Nullable ControlFile parseHeader(byte[] bytes) {
    ByteBuffer header = ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder());
    if (bytes.length < SIZE || header.getLong(0) == 0) {
      return null;
    }
    int state = header.getInt(16);
    if (state < 0 || state >= State.values().length) {
      return null;
    }
    int sizeAt = segmentSizeOffset(header);
    return new ControlFile(
        Long.toUnsignedString(header.getLong(0)),
        State.values()[state],
        header.getLong(32),
        0,
        Integer.toUnsignedLong(header.getInt(48)),
        Counters.UNKNOWN,
        false,
        false,
        Map.of(),
        sizeAt < 0 ? 16 << 20 : header.getInt(sizeAt),
        sizeAt < 0 ? 8 << 10 : header.getInt(sizeAt - Integer.BYTES),
        8 << 10);
  }

  /**
   * Finds xlog_seg_size, which follows xlog_blcksz; -1 in a damaged file. In every version it is
   * the first large number after the constant floatFormat, blcksz and relseg_size.
   */
  private static int segmentSizeOffset(ByteBuffer fields) {
    int offset = 0;
    while (offset < SIZE && fields.getDouble(offset) != FLOAT_FORMAT) {
      offset += Double.BYTES;
    }
    for (offset += Double.BYTES + 2 * Integer.BYTES; offset < SIZE; offset += Integer.BYTES) {
      int size = fields.getInt(offset);
      if (size >= 1 << 20) {
        return Integer.bitCount(size) == 1
                && Integer.bitCount(fields.getInt(offset - Integer.BYTES)) == 1
            ? offset
            : -1;
      }
    }
    return -1;
  }

  /** Parses the output of pg_controldata; returns null if that reports a damaged file. */
  static @Nullable ControlFile parse(List<String> lines) {
    Map<String, String> fields = new HashMap<>();
    for (String line : lines) {
      if (line.toLowerCase(Locale.ROOT).contains("warning: ")) {
        return null;
      }
      int colon = line.indexOf(':');
      if (colon > 0) {
        fields.put(line.substring(0, colon), line.substring(colon + 1).strip());
      }
    }
    Function<String, String> field = label -> fields.getOrDefault(label, "");
    try {
      Map<String, Long> required = new TreeMap<>();
      REQUIRED_LABELS.forEach(
          (name, label) -> required.put(name, Long.valueOf(field.apply(label))));
      return new ControlFile(
          field.apply("Database system identifier"),
          State.valueOf(
              field.apply("Database cluster state").toUpperCase(Locale.ROOT).replace(' ', '_')),
          TimelineHistory.parseLsn(field.apply("Latest checkpoint location")),
          TimelineHistory.parseLsn(field.apply("Minimum recovery ending location")),
          Math.max(
              Long.parseLong(field.apply("Latest checkpoint's TimeLineID")),
              Long.parseLong(field.apply("Min recovery ending loc's timeline"))),
          new Counters(
              TimelineHistory.parseLsn(field.apply("Latest checkpoint's REDO location")),
              Long.parseLong(field.apply("Latest checkpoint's NextOID")),
              Long.parseLong(field.apply("Latest checkpoint's NextXID").replaceFirst(".*:", "")),
              Long.parseLong(field.apply("Latest checkpoint's NextMultiXactId"))),
          !field.apply("Backup start location").matches("0/0+"),
          field.apply("wal_level setting").equals("minimal"),
          required,
          Long.parseLong(field.apply("Bytes per WAL segment")),
          Integer.parseInt(field.apply("WAL block size")),
          Integer.parseInt(field.apply("Database block size")));
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  /**
   * Returns the contents of a control file with another system identifier; empty if it is missing
   * or damaged.
   */
  public static Optional<byte[]> copyFor(Path file, String system) {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(8192);
    } catch (IOException e) {
      return Optional.empty();
    }
    ByteBuffer fields = ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder());
    // The checksum is the last field, so its offset depends on the version.
    for (int offset = Long.BYTES; offset < SIZE && bytes.length >= SIZE; offset += Integer.BYTES) {
      if (fields.getInt(offset) == checksum(bytes, offset)) {
        fields.putLong(0, Long.parseUnsignedLong(system));
        fields.putInt(offset, checksum(bytes, offset));
        return Optional.of(bytes);
      }
    }
    return Optional.empty();
  }

  private static int checksum(byte[] bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }
}
