package org.rale.process.lab;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.rale.process.Until;

/**
 * Files that a lost primary has written ahead of its WAL, and its successor's objects with the same
 * numbers.
 *
 * <p>PostgreSQL reserves 8,192 OIDs at a time, and does not wait for the record that says so. If
 * that record is lost, the successor uses those numbers again. Both servers skip to the same OIDs
 * here, because chance would hardly ever make them meet.
 */
final class StrayFiles {
  /** What the primary does while its WAL is stalled. The argument is a table of 5,000 rows. */
  private enum Leftover {
    REWRITE("cluster %1$s using %1$s_pkey"),
    UNLOGGED_REWRITE("alter table %s set unlogged"),
    TABLE("create table %1$s_copy as table %1$s"),
    UNLOGGED_TABLE("create unlogged table %1$s_copy as table %1$s"),
    INDEX("create index on %s (id)"),
    REINDEX("reindex table %s");

    private final String statement;

    Leftover(String statement) {
      this.statement = statement;
    }
  }

  /** What the successor creates. A table named rows_N_at_OID has the numbers from 1 to N. */
  private enum Creation {
    SMALL_TABLE("create table rows_2_at_%d as select generate_series(1, 2) id"),
    /** From PostgreSQL 16 on, it ends in empty pages, of which the WAL says nothing. */
    COPIED_TABLE(
        """
        create table rows_2500_at_%1$d (id int) with (vacuum_truncate = off);
        copy rows_2500_at_%1$d from program 'seq 2500'
        """),
    EMPTY_TABLE("create table rows_0_at_%d (id int)"),
    UNLOGGED_TABLE("create unlogged table unlogged_at_%d as select 1 id"),
    INDEX("create index on successor (id)"),
    REWRITE("cluster successor using successor_pkey");

    private final String statements;

    Creation(String statements) {
      this.statements = statements;
    }
  }

  private record Collision(Leftover leftover, Creation creation) {}

  /** They give stray rows after a table's end, stray rows in its empty pages, and an init fork. */
  private static final List<Collision> HARMFUL =
      List.of(
          new Collision(Leftover.REWRITE, Creation.SMALL_TABLE),
          new Collision(Leftover.REWRITE, Creation.COPIED_TABLE),
          new Collision(Leftover.UNLOGGED_TABLE, Creation.SMALL_TABLE));

  private static final int RANDOM_COLLISIONS = 3;

  /** More OIDs than any of the statements takes. */
  private static final int SPACING = 16;

  /** The agent soon replaces a primary whose WAL is stalled. */
  private static final Duration STALL = Duration.ofSeconds(2);

  /** An init fork makes the next promotion or crash recovery empty its relation. */
  private static final String INIT_FORKS =
      """
      select relname || ' is logged, but has an init fork' from pg_class
      where relpersistence = 'p'
        and (pg_stat_file(pg_relation_filepath(oid) || '_init', true)).size is not null
      """;

  private static final String WRONG_ROWS =
      """
      select '%1$s has ' || count(*) || ' rows, and should have the numbers up to %2$s' from %1$s
      having count(*) <> %2$s or count(distinct id) filter (where id between 1 and %2$s) <> %2$s
      """;

  private final PgCluster cluster;
  private final List<Collision> collisions = new ArrayList<>(HARMFUL);
  private final String prefix;

  /** The first OID that the WAL has not reserved. */
  private long unreserved;

  private StrayFiles(PgCluster cluster) {
    this.cluster = cluster;
    prefix = "former_" + cluster.site.nextNumber() + "_";
    SplittableRandom random =
        new SplittableRandom(
            cluster.spec().database().seed() * 1000 + cluster.primary().timeline());
    for (int count = 0; count < RANDOM_COLLISIONS; count++) {
      collisions.add(
          new Collision(pick(Leftover.values(), random), pick(Creation.values(), random)));
    }
  }

  private static <E> E pick(E[] all, SplittableRandom random) {
    return all[random.nextInt(all.length)];
  }

  /** See {@link StandardFault#WAL_STALLED}. */
  static Fault inject(PgCluster cluster) {
    StrayFiles files = new StrayFiles(cluster);
    Server former = cluster.primary();
    // In a new cluster a standby reconnects to use its slot, and can't take over meanwhile.
    Until.holds(
        "all standbys use their slots",
        () ->
            former.yields(
                "select count(*) from pg_replication_slots where active and slot_name ~ '^rale_m'",
                Integer.toString(cluster.servers().size() - 1)));
    files.prepare(former);
    cluster.awaitProtection();
    Fault loss = files.leaveOn(former);
    files.reuseOn(cluster.awaitNewPrimary(former));
    return loss;
  }

  private void prepare(Server primary) {
    try (Session session = connect(primary)) {
      session.sql("create table if not exists successor (id int primary key)");
      for (int slot = 0; slot < collisions.size(); slot++) {
        session.sql(
            "create table %1$s (id int primary key); insert into %1$s select generate_series(1, 5000)"
                .formatted(prefix + slot));
      }
      unreserved =
          Long.parseLong(session.sql("checkpoint", "select next_oid from pg_control_checkpoint()"));
    }
  }

  private Fault leaveOn(Server primary) {
    // The session must outlast the machine, because its rollback would delete the files.
    try (Session session = connect(primary)) {
      session.sql("begin");
      Fault stall = primary.disk().stallWal();
      int done = runAhead(primary, session.timeout(STALL));
      // The kernel may do so at any time. Otherwise the cut would empty most of the files.
      primary.disk().writeBack();
      Fault loss = primary.powerOff();
      stall.heal();
      System.out.printf(
          "seed %d: %d of %d statements have run ahead of the WAL of %s%n",
          cluster.spec().database().seed(), done, collisions.size(), primary);
      return loss;
    }
  }

  /** Returns how many statements have ended. Other work can hold a lock, or fill the buffers. */
  private int runAhead(Server primary, Session session) {
    int slot = 0;
    try {
      for (; slot < collisions.size(); slot++) {
        session.sql(skipTo(slot), collisions.get(slot).leftover.statement.formatted(prefix + slot));
      }
      session.sql(skipTo(slot));
      beginDatabase(primary);
    } catch (IllegalStateException e) {
      cluster.note("the stall has stopped the session: " + e.getMessage());
    }
    return slot;
  }

  /** Unlike the other statements, this one waits for the WAL before it ends. */
  private static void beginDatabase(Server primary) {
    primary.startSql("create database unfinished template template0");
    long end = System.nanoTime() + STALL.toNanos();
    Until.holds(
        "CREATE DATABASE has had its time",
        () ->
            System.nanoTime() > end
                || primary.yields(
                    "select count(*) from pg_stat_activity where query like 'create database"
                        + " unfinished%' and wait_event ~* '^(wal|checkpoint)'",
                    "1"));
  }

  private void reuseOn(Server successor) {
    try (Session session = connect(successor)) {
      // In mode strict, a commit would wait for the former primary.
      session.sql("set synchronous_commit = local");
      // In mode off, the first one may have been lost.
      session.sql("create table if not exists successor (id int primary key)");
      int slot = 0;
      for (; slot < collisions.size(); slot++) {
        session.sql(skipTo(slot), collisions.get(slot).creation.statements.formatted(oid(slot)));
      }
      String database = "reused_" + oid(slot);
      session.sql(skipTo(slot), "create database " + database + " template template0");
      try (Session inside = successor.connect(database)) {
        inside.sql(
            "set synchronous_commit = local", Creation.SMALL_TABLE.statements.formatted(oid(slot)));
      }
    }
  }

  private Session connect(Server server) {
    Session session = server.connect("postgres");
    if (cluster.spec().database().has(Trait.TABLESPACE_VOLUME)) {
      session.sql("set default_tablespace = space");
    }
    return session;
  }

  private long oid(int slot) {
    return unreserved + (slot + 1L) * SPACING;
  }

  private String skipTo(int slot) {
    return "do $$ begin while pg_nextoid('pg_class', 'oid', 'pg_class_oid_index') < %d loop end loop; end $$"
        .formatted(oid(slot) - 1);
  }

  /** Returns a line for each table of that server that has, or will have, the wrong rows. */
  static List<String> damageOn(Server server) {
    List<String> damage = new ArrayList<>();
    String databases = "select datname from pg_database where datname ~ '^(postgres$|reused_)'";
    String tables = "select relname from pg_class where relname ~ '^rows_[0-9]+_at_[0-9]+$'";
    for (String database : server.sql(databases).lines().toList()) {
      try (Session session = server.connect(database)) {
        session.sql(INIT_FORKS).lines().forEach(damage::add);
        for (String table : session.sql(tables).lines().toList()) {
          session
              .sql(WRONG_ROWS.formatted(table, table.split("_", -1)[1]))
              .lines()
              .forEach(damage::add);
        }
      }
    }
    return damage;
  }
}
