package org.rale.pg.server.rejoin;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.rale.pg.host.Host;
import org.rale.pg.host.OidRange;
import org.rale.pg.host.OperationException;
import org.rale.pg.server.session.Source;
import org.rale.pg.server.session.SqlSession;
import org.rale.postgres.Position;

/**
 * Finds a database that the primary has made since the fork by copying files, as ALTER DATABASE SET
 * TABLESPACE and the strategy FILE_COPY do. Replay repeats such a copy from the local files. By
 * then pg_rewind has changed or deleted them, so the database would be wrong or empty (P-16).
 */
final class CopiedDatabases {
  /** The file of pg_ts_parser, whose first page keeps the LSN of the database's creation. */
  private static final String UNCHANGING_FILE = "3601";

  private final Host host;
  private final Source primary;

  CopiedDatabases(Host host, Source primary) {
    this.host = host;
    this.primary = primary;
  }

  /**
   * Returns the directory of such a database, if it was moved or has tables of its template.
   *
   * @param replaced the numbers that may stand for other objects here than on the primary
   */
  Optional<String> find(Position fork, OidRange replaced) throws IOException, OperationException {
    RelationFiles own = RelationFiles.of(host.data());
    Set<String> directories = new HashSet<>();
    Set<Long> databases = new HashSet<>();
    Set<Long> tables = new HashSet<>();
    for (String directory : own.directories().keySet()) {
      for (RelationFiles.File file : own.in(directory)) {
        if (file.isIn(replaced)) {
          continue;
        }
        if (isCatalog(file)) {
          directories.add(directory);
          databases.add(file.database());
        } else {
          tables.add(file.number());
        }
      }
    }
    RelationFiles theirs = RelationFiles.of(primary, host.version());
    for (String directory : theirs.directories().keySet()) {
      List<RelationFiles.File> files = theirs.in(directory);
      if (!directories.contains(directory)
          && files.stream().anyMatch(CopiedDatabases::isCatalog)
          && files.stream()
              .anyMatch(
                  file -> databases.contains(file.database()) || tables.contains(file.number()))
          && !wasWrittenAfter(fork, directory)) {
        return Optional.of(directory);
      }
    }
    return Optional.empty();
  }

  private static boolean isCatalog(RelationFiles.File file) {
    return file.number() < OidRange.FIRST_NORMAL;
  }

  /** The strategy WAL_LOG gives each page a new LSN, and needs no local files. */
  private boolean wasWrittenAfter(Position fork, String directory)
      throws IOException, OperationException {
    String header =
        primary.value(
            "encode(pg_read_binary_file(%s, 0, 8, true), 'hex')"
                .formatted(SqlSession.literal(directory + "/" + UNCHANGING_FILE)));
    if (!header.matches("\\p{XDigit}{16}")) {
      return false;
    }
    ByteBuffer lsn =
        ByteBuffer.wrap(HexFormat.of().parseHex(header)).order(ByteOrder.nativeOrder());
    long written = (long) lsn.getInt(0) << 32 | Integer.toUnsignedLong(lsn.getInt(4));
    // The file has zeros while the page is only in the buffers.
    return written == 0 || written > fork.lsn();
  }
}
