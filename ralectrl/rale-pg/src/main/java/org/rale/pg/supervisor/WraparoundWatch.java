package org.rale.pg.supervisor;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.Host;
import org.rale.pg.server.fencing.Postmaster;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;

/**
 * Warns before a primary refuses writes to prevent a wraparound, and says so once it does. The
 * standbys have the same counters, so a failover would not help. Only the poll thread calls it.
 */
final class WraparoundWatch {
  /** The age at which PostgreSQL assigns no more IDs: see SetTransactionIdLimit in varsup.c. */
  static final long STOP_AGE = Integer.MAX_VALUE - 3_000_000L;

  /** Before PostgreSQL 19, the members of all multixacts are numbered with 32 bits. */
  private static final long MEMBER_SPACE = 1L << 32;

  /** PostgreSQL keeps between one and two files of 52,352 members free. */
  private static final long STOP_MEMBERS = MEMBER_SPACE - 110_000;

  /**
   * No function returns the oldest multixact's first member. Its number has four bytes, in files of
   * 32 pages, and is on disk if the multixact is older than the last checkpoint.
   */
  private static final String MEMBERS =
      """
      select next_multi_offset, encode(pg_read_binary_file('pg_multixact/offsets/'
          || lpad(upper(to_hex(id / per_file)), 4, '0'), id % per_file * 4, 4, true), 'hex') as oldest
        from pg_control_checkpoint(),
          (select datminmxid::text::bigint as id, mxid_age(datminmxid) as age,
              current_setting('block_size')::int / 4 * 32 as per_file
            from pg_database where datconnlimit <> -2 order by 2 desc limit 1) d
        where age > mxid_age(next_multixact_id)
      """;

  /** What can run out. */
  enum Counter {
    TRANSACTIONS("transaction IDs", "all writes", STOP_AGE),
    MULTIXACTS("multixact IDs", "writes that share a row lock", STOP_AGE),
    MEMBERS("multixact members", "writes that share a row lock", STOP_MEMBERS);

    private final String noun;
    private final String refused;
    private final long limit;

    Counter(String noun, String refused, long limit) {
      this.noun = noun;
      this.refused = refused;
      this.limit = limit;
    }
  }

  /**
   * @param routine how many may be used before autovacuum must begin to free them
   */
  record Usage(Counter counter, long used, long routine) {
    /** Autovacuum gets the first half of the remainder, and the administrator the second. */
    boolean isAlarming() {
      return used >= (routine + counter.limit) / 2;
    }

    /** The number is rounded, because each new message is written to the store. */
    Problem problem(FreezeObstacle obstacle) {
      long millions = (counter.limit - used) / 1_000_000 + 1;
      return used >= counter.limit
          ? Problem.of(
              ProblemCode.WRAPAROUND_STOP,
              "PostgreSQL refuses %s, to prevent a wraparound of its %s: %s"
                  .formatted(counter.refused, counter.noun, obstacle.description()),
              obstacle.remedy())
          : Problem.of(
              ProblemCode.WRAPAROUND_APPROACHING,
              "fewer than %s million %s are left before PostgreSQL refuses %s, to prevent a wraparound: %s"
                  .formatted(millions, counter.noun, counter.refused, obstacle.description()),
              obstacle.remedy());
    }
  }

  private final Host host;
  private final Postmaster postmaster;
  private final Executor background;
  private final AtomicBoolean searching = new AtomicBoolean();
  private final Map<Counter, FreezeObstacle> oldestTables = new ConcurrentHashMap<>();

  WraparoundWatch(Host host, Postmaster postmaster, Executor background) {
    this.host = host;
    this.postmaster = postmaster;
    this.background = background;
  }

  /** Returns a problem for each counter that is running out, by topic. */
  Map<String, Problem> check(SqlSession session, SharedCatalogs catalogs) throws SQLException {
    List<Usage> usages = new ArrayList<>();
    usages.add(new Usage(Counter.TRANSACTIONS, catalogs.transactionAge(), catalogs.freezeAge()));
    usages.add(
        new Usage(Counter.MULTIXACTS, catalogs.multixactAge(), catalogs.multixactFreezeAge()));
    if (host.version() < 19 && catalogs.multixactAge() > 0) {
      usages.add(new Usage(Counter.MEMBERS, usedMembers(session), MEMBER_SPACE / 2));
    }
    Map<String, Problem> problems = new TreeMap<>();
    List<Runnable> searches = new ArrayList<>();
    for (Usage usage : usages) {
      Counter counter = usage.counter();
      if (!usage.isAlarming()) {
        oldestTables.remove(counter);
        continue;
      }
      String database = FreezeObstacle.oldestDatabase(session, counter);
      searches.add(() -> findOldestTable(database, counter));
      FreezeObstacle unfrozen =
          oldestTables.getOrDefault(counter, FreezeObstacle.ofDatabase(database));
      Optional<FreezeObstacle> holder =
          counter == Counter.TRANSACTIONS
              ? FreezeObstacle.holdingTransactions(
                  session, usage.routine(), host.data().autoConf().ownSlots())
              : FreezeObstacle.holdingMultixacts(session);
      Problem problem = usage.problem(holder.map(each -> each.before(unfrozen)).orElse(unfrozen));
      problems.put(counter + " " + problem.code(), problem);
    }
    // A login to another database may wait, and a poll must not.
    if (!searches.isEmpty() && searching.compareAndSet(false, true)) {
      background.execute(() -> {
        searches.forEach(Runnable::run);
        searching.set(false);
      });
    }
    return problems;
  }

  private void findOldestTable(String database, Counter counter) {
    if (postmaster.hasLockedLogin(database)) {
      return;
    }
    try (SqlSession session = SqlSession.openRegular(host, database)) {
      oldestTables.put(counter, FreezeObstacle.oldestTable(session, counter));
    } catch (SQLException e) {
      // The problem then names only the database.
      oldestTables.remove(counter);
    }
  }

  /** Returns the number as of the last checkpoint; 0 if it is not known. */
  private static long usedMembers(SqlSession session) throws SQLException {
    for (ResultRow row : session.query(MEMBERS)) {
      ByteBuffer bytes = ByteBuffer.wrap(HexFormat.of().parseHex(row.text("oldest")));
      int oldest = bytes.remaining() < 4 ? 0 : bytes.order(ByteOrder.nativeOrder()).getInt();
      if (oldest != 0) {
        return Math.floorMod(row.number("next_multi_offset") - oldest, MEMBER_SPACE);
      }
    }
    return 0;
  }
}
