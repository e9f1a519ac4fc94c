package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.rale.process.Until;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Job;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Processes;
import org.rale.process.lab.Server;
import org.rale.process.lab.Session;

/**
 * The phases of a restore or an upgrade in which the command and the primary's agent are killed.
 */
enum Interruption {
  PREPARING,
  STOPPING,
  CONVERTING,
  /** A restore in place has destroyed the primary's data. */
  OVERWRITING,
  /** The store has chosen the new database, but the directories have not been exchanged. */
  COMMITTED;

  static final String STAGING = Server.DATA + ".staging";
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  /**
   * Runs the command up to this phase, and returns when the agents alone have made the cluster
   * whole.
   */
  Server strike(PgCluster cluster, String... command) {
    kill(cluster, command);
    Until.holds(
        "nothing is left of the preparation",
        PATIENCE,
        () -> cluster.servers().stream().noneMatch(server -> server.exists(STAGING)));
    return cluster.awaitHealthy();
  }

  /** Like {@link #strike}, but returns as soon as the agent has been started again. */
  void kill(PgCluster cluster, String... command) {
    Server primary = cluster.primary();
    Job job = primary.startRalePg(command);
    if (this == PREPARING) {
      await(
          job,
          "the preparation has begun",
          () ->
              primary.exists(
                  STAGING + (List.of(command).contains("--in-place") ? "" : "/data/PG_VERSION")));
    } else {
      holdCutover(cluster, primary, job, command[0].equals("upgrade"));
    }
    primary.process(job.pid()).kill();
    // Whatever pg_upgrade has started is left for the next agent.
    Fault crash = this == STOPPING ? primary.killAgentAndPostgres() : primary.endAgent("KILL");
    if (this != PREPARING) {
      primary.shell("find %s %s -maxdepth 1 -type p -delete".formatted(Server.DATA, STAGING));
    }
    if (this == STOPPING) {
      cluster.awaitNewPrimary(primary);
    }
    crash.heal();
  }

  /** After the shutdown, the agent blocks on a file that is a named pipe. */
  private void holdCutover(PgCluster cluster, Server primary, Job job, boolean upgrade) {
    Fault stuck = holdShutdown(cluster, primary, job);
    if (this == STOPPING) {
      return;
    }
    if (this == OVERWRITING) {
      stuck.heal();
      await(
          job,
          "the data are being overwritten",
          () -> !primary.exists(Server.DATA + "/global/pg_control"));
      return;
    }
    if (this == COMMITTED || !upgrade) {
      primary.shell(
          "mkfifo "
              + (this == COMMITTED ? STAGING + "/installing" : Server.DATA + "/rale-pg.nonce"));
    }
    stuck.heal();
    await(
        job,
        "the phase is " + this,
        () ->
            this == COMMITTED
                ? cluster.store().get("cutover").contains("phase=committed")
                : primary.exists(
                    upgrade ? Server.DATA + "/global/pg_control.old" : STAGING + "/converting"));
  }

  /** Returns when the primary is stopping, which a suspended session keeps it from completing. */
  static Fault holdShutdown(PgCluster cluster, Server primary, Job job) {
    try (Session session = primary.connect("postgres")) {
      Processes backend = primary.process(Long.parseLong(session.sql("select pg_backend_pid()")));
      await(job, "the preparation has begun", () -> primary.exists(STAGING));
      Fault stuck = backend.suspend();
      await(
          job,
          "the primary is stopping",
          () -> cluster.store().get("cutover").contains("phase=stopping"));
      return stuck;
    }
  }

  private static void await(Job job, String description, BooleanSupplier condition) {
    Until.holds(description, PATIENCE, () -> !job.isRunning() || condition.getAsBoolean());
    assertThat(job.isRunning()).as(job.output()).isTrue();
  }
}
