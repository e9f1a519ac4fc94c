package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.process.Until;
import org.rale.process.lab.Job;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;

/** A base backup, and a pg_receivewal that collects the WAL since then. */
final class WalReceiver extends ReplicationClient {
  private static final Pattern FORK =
      Pattern.compile("history forked from timeline \\d+ at (\\w+/\\w+)");

  private Job receiver;

  WalReceiver(PgCluster cluster, int number) {
    super(cluster, number, "receiver");
  }

  @Override
  void build() {
    buildUpTo("touch");
    // A complete segment tells pg_receivewal where to go on, whatever its slot says.
    machine.shell(
        "mkdir wal; touch standby.log; cp $(ls remote/pg_wal/???????????????????????? | head -n 1)"
            + " wal");
    start();
  }

  @Override
  void start() {
    receiver =
        machine.start(
            "bash",
            "-c",
            "exec pg_receivewal -d \"$(<first-site)\" -D wal -S receiver --synchronous -s 1"
                + " 2>>standby.log");
  }

  @Override
  void stop() {
    machine.process(receiver.pid()).kill();
    receiver.await();
  }

  @Override
  void repairIfAhead() {
    Matcher fork = FORK.matcher(log());
    if (fork.find()) {
      repairs++;
      stop();
      machine.shell(
          runbook
              .with("directory", "wal")
              .with("lsn", fork.group(1))
              .commands(
                  "Repair a WAL receiver that is ahead", "the receiver's machine, as postgres"));
      rotateLog();
      start();
    }
  }

  @Override
  BooleanSupplier caughtUp() {
    Server primary = cluster.primary();
    String query =
        "select bool_or(flush_lsn >= '%s') from pg_stat_replication where application_name = '%s'"
            .formatted(primary.sql("select pg_current_wal_lsn()"), name);
    return () -> primary.yields(query, "t");
  }

  /** Requires that the backup and the collected WAL alone give the primary's rows. */
  void requireRestorable() {
    BooleanSupplier restored = sameRows();
    cluster.primary().writeWalSegments(1);
    cluster.awaitWrites();
    assertThat(catchUp()).isTrue();
    stop();
    machine.append(
        DATA + "/postgresql.auto.conf",
        "primary_conninfo = ''",
        "restore_command = 'cp ../wal/%f %p'",
        "recovery_target_timeline = " + cluster.store().state().position().timeline());
    machine.shell("touch remote/standby.signal");
    super.start();
    Until.holds("the restored backup has the primary's rows", restored::getAsBoolean);
  }
}
