package org.rale.process.lab;

import java.util.List;

/** What applications do while a fault strikes, besides the single inserts of the {@link Load}. */
public enum Work {
  /** Not even those inserts. It excludes all other work. */
  QUIET(""),
  SAVEPOINTS("begin; call savepoints(); select pg_sleep(1e6)"),
  /**
   * RandomFaultsIT prepares one transaction before each fault, so that it knows which must survive.
   */
  PREPARED(""),
  LONG_QUERY(
      "begin isolation level repeatable read; select count(*) from churn; select pg_sleep(1e6)"),
  EXCLUSIVE_LOCKS(
      """
      begin; alter table churn alter note set statistics 10; select pg_sleep(1); commit;
      begin; lock pg_authid; select pg_sleep(1); commit; select pg_sleep(2);
      begin; lock pg_class; select pg_sleep(0.5); commit; select pg_sleep(2)
      """),
  BULK_LOAD(
      "truncate bulk; insert into bulk select g, repeat('x', 1000) from generate_series(1, 4000)"
          + " g"),
  SPANNING_RECORD(
      """
      select pg_logical_emit_message(true, 'lab', repeat(repeat('x', 1024), setting::int / 1000)),
        pg_sleep(setting::int / 2e6) from pg_settings where name = 'wal_segment_size'
      """),
  REWRITES(
      "drop index concurrently if exists by_note; create index concurrently by_note on churn"
          + " (note); vacuum full churn"),
  DATABASES(
      "drop database if exists passing with (force); create database passing template template0;"
          + " select pg_sleep(5)"),
  UNLOGGED(
      "create temporary table own as table churn; insert into fleeting select 1; select"
          + " pg_sleep(1)"),

  // These three come from PostgreSQL's own tests of recovery.
  /** Like {@link #PREPARED}, and each has 100 savepoints. Not even a promotion ends those. */
  PREPARED_SAVEPOINTS(""),
  TRUNCATION(
      "insert into shrinking select generate_series(1, 3000); delete from shrinking; vacuum"
          + " shrinking"),
  MULTIXACTS(
      "begin; select from churn where id < 50 for share; savepoint s; update churn set note ="
          + " md5(note) where id < 50; commit");

  static final String SCHEMA =
      """
      create extension amcheck;
      create table churn (id int primary key, note text unique);
      insert into churn select g, md5(g::text) from generate_series(1, 2000) g;
      create table batch (id int);
      create table bulk (id int primary key, pad text);
      create table shrinking (id int);
      create unlogged table fleeting (id int);
      create procedure savepoints() language plpgsql as $$ begin
        for n in 1..100 loop
          begin insert into batch values (n); exception when unique_violation then null; end;
        end loop;
      end $$
      """;

  /** The application_name of its sessions. */
  private static final String NAME = "lab-work";

  private final String statements;

  Work(String statements) {
    this.statements = statements;
  }

  /**
   * Repeats it on the servers of the right role, unless it is still running there. It ends at the
   * first error.
   */
  void resume(PgCluster cluster) {
    String title = NAME + "-" + name();
    for (Server server : this == LONG_QUERY ? cluster.standbys() : List.of(cluster.primary())) {
      if (!statements.isEmpty() && !server.processes(title + " ").isAlive()) {
        server.start(
            "bash",
            "-c",
            "while psql -Xq -o /dev/null -v ON_ERROR_STOP=1 application_name=%s <<<$1; do sleep 1; done"
                .formatted(NAME),
            title,
            statements);
      }
    }
    if (this == SAVEPOINTS) {
      cluster
          .primary()
          .awaitSql(
              "select count(*) > 0 from pg_locks where relation = 'batch'::regclass and pid > 0",
              "t");
    }
  }

  /** Ends all work. A standby that admits no session has none. */
  static void stop(Server server) {
    server.processes(NAME).trySignal("KILL");
    server.yields(
        "select count(pg_terminate_backend(pid)) from pg_stat_activity where application_name = '"
            + NAME
            + "'",
        "0");
  }
}
