package org.rale.pg.supervisor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.server.session.BadPages;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;

/**
 * Reports the bad pages that one run of PostgreSQL has counted. A crash resets the counters, but
 * repairs nothing, so a file beside the data remembers them.
 */
final class DamageWatch {
  /** The shared catalogs have no name, and come last. */
  private static final String QUERY =
      """
      select %s as counted, (select min(datname::text) from pg_database
        where pg_stat_get_db_checksum_failures(oid) > 0) as database
      """
          .formatted(BadPages.EXPRESSION);

  private static final String REPAIR =
      "PostgreSQL's log names them; run rale-pg reinit while this server is a standby of a sound"
          + " primary";

  private final DataDirectory data;

  /** The number of crashes at the last look that found bad pages; -1 if there was none. */
  private int countedAt = -1;

  DamageWatch(DataDirectory data) {
    this.data = data;
  }

  /**
   * @param crashes how often this run has crashed
   */
  @Nullable Problem check(SqlSession session, int crashes) throws IOException, SQLException {
    ResultRow row = session.row(QUERY);
    Optional<BadPages> found = BadPages.parse(row.text("counted"));
    Path mark = data.beside(Sibling.BAD_PAGES);
    if (found.isPresent()) {
      if (!Disk.read(mark).equals(identity())) {
        Disk.replace(mark, identity());
      }
      countedAt = crashes;
      String database = row.text("database");
      return Problem.of(
          ProblemCode.BAD_PAGES,
          found.get().describe("PostgreSQL"),
          database.isEmpty()
              ? REPAIR
              : REPAIR
                  + ", or repair them, connect to the database %s, and run select pg_stat_reset()"
                      .formatted(database));
    }
    boolean resetOnPurpose = countedAt == crashes;
    countedAt = -1;
    if (!data.has(Sibling.BAD_PAGES)) {
      return null;
    } else if (resetOnPurpose || !Disk.read(mark).equals(identity())) {
      Disk.deleteEntry(mark);
      return null;
    }
    return Problem.of(
        ProblemCode.BAD_PAGES,
        "PostgreSQL had counted bad pages (checksum_failures) before it was restarted",
        REPAIR + ", or repair them, and run rm " + mark);
  }

  /** A clone, a restore and an upgrade each put another directory in its place. */
  private String identity() throws IOException {
    return "version=1 inode=" + Files.getAttribute(data.path(), "unix:ino") + "\n";
  }
}
