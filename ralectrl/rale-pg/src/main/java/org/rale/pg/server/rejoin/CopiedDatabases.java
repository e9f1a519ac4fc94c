package org.rale.pg.server.rejoin;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HashSet;
import java.util.HexFormat;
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
  private final Position fork;

  // What the local server has had in common with the primary.
  private final Set<String> homes = new HashSet<>();
  private final Set<Long> databases = new HashSet<>();
  private final Set<Long> tables = new HashSet<>();

  /**
   * Reads the local files, which must not have been rewound yet.
   *
   * @param reused the numbers that may stand for other objects here than on the primary
   */
  CopiedDatabases(Host host, Source primary, Position fork, OidRange reused) throws IOException {
    this.host = host;
    this.primary = primary;
    this.fork = fork;
    RelationFiles own = RelationFiles.of(host.data());
    for (String directory : own.directories().keySet()) {
      boolean home = own.isHomeOfDatabase(directory);
      for (RelationFiles.File file : own.in(directory)) {
        if (home && file.parents().stream().noneMatch(reused::contains)) {
          homes.add(directory);
          databases.add(file.database());
        }
        if (file.number() >= OidRange.FIRST_NORMAL && !file.isIn(reused)) {
          tables.add(file.number());
        }
      }
    }
  }

  /** Returns the directory of such a database, if it was moved or has tables of its template. */
  Optional<String> find() throws IOException, OperationException {
    RelationFiles theirs = RelationFiles.of(primary, host.version());
    for (String directory : theirs.directories().keySet()) {
      if (!homes.contains(directory)
          && theirs.isHomeOfDatabase(directory)
          && theirs.in(directory).stream().anyMatch(this::hasLocalOrigin)
          && !wasWrittenAfterFork(directory)) {
        return Optional.of(directory);
      }
    }
    return Optional.empty();
  }

  private boolean hasLocalOrigin(RelationFiles.File file) {
    return databases.contains(file.database()) || tables.contains(file.number());
  }

  /** The strategy WAL_LOG gives each page a new LSN, and needs no local files. */
  private boolean wasWrittenAfterFork(String directory) throws IOException, OperationException {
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
