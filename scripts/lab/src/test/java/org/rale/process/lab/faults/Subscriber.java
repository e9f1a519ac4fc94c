package org.rale.process.lab.faults;

import java.time.Duration;
import org.rale.process.Until;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;

/** A database with a subscription to the table load, which has the option failover. */
final class Subscriber extends ReplicationClient {
  private long hastenedAt = System.nanoTime();

  Subscriber(PgCluster cluster, int number) {
    super(cluster, number, "feed");
    cluster
        .primary()
        .sql("create publication feed for table load", "grant select on load to offsite");
  }

  @Override
  void build() {
    buildUpTo("pg_basebackup");
    machine.shell(
        "initdb -N remote -c unix_socket_directories=$PGHOST -c wal_retrieve_retry_interval=500 -c"
            + " wal_receiver_status_interval=1");
    start();
    sql("create table load (id bigint primary key)");
    sql(
        "create subscription feed connection '%s' publication feed with (failover)"
            .formatted(machine.read(Machine.HOME + "/first-site").strip()));
    Until.holds(
        "the table is copied", () -> sql("select srsubstate from pg_subscription_rel").equals("r"));
  }

  /** The original advances only at a snapshot, and a reload wakes the slot sync worker. */
  @Override
  void hasten() {
    if (System.nanoTime() - hastenedAt > Duration.ofSeconds(1).toNanos()) {
      hastenedAt = System.nanoTime();
      cluster.primary().sql("select pg_log_standby_snapshot()");
      cluster.standbys().forEach(standby -> standby.sql("select pg_reload_conf()"));
    }
  }
}
