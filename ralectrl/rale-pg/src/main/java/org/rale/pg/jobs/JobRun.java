package org.rale.pg.jobs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.TaskProgress;
import org.rale.pg.archive.UnarchivedWal;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.host.Runner;
import org.rale.pg.host.StallWatch;
import org.rale.pg.rejoin.Clone;
import org.rale.pg.rejoin.CloneCheck;
import org.rale.pg.rejoin.CrashRecovery;
import org.rale.pg.rejoin.Divergence;
import org.rale.pg.rejoin.MissingWal;
import org.rale.pg.rejoin.Rewind;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.server.configuration.ConfigurationKeeper;
import org.rale.pg.server.data.RecoveryTarget;
import org.rale.pg.server.data.Replacement;
import org.rale.pg.server.data.Staging;
import org.rale.pg.server.session.Source;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.server.slots.SlotSettings;

/**
 * One run of a job. An {@link OperationException} refuses the job; only the failure of the work
 * itself yields {@link Job.Result.Failed}.
 */
public final class JobRun {

  private static final String CHECKPOINTER =
      "select min(pid) from pg_stat_get_activity(null) where backend_type = 'checkpointer'";

  /** The primary may keep no slots, or have no room for another. */
  private static final long SLOT_WAIT_MS = 5000;

  private final Host host;
  private final Replacement replacement;
  private final ConfigurationKeeper configuration;
  private final Runner runner;
  private final Consumer<TaskProgress> progress;
  private volatile @Nullable Rewind rewinding;

  /**
   * @param progress is called on any thread
   */
  public JobRun(
      Host host,
      Replacement replacement,
      ConfigurationKeeper configuration,
      Consumer<TaskProgress> progress) {
    this.progress = progress;
    this.configuration = configuration;
    this.host = host;
    this.replacement = replacement;
    this.runner = new Runner(host);
  }

  /**
   * Runs the job on the calling thread.
   *
   * @param local the data as last reported
   */
  public Job.Result run(Job job, Data local, ClusterState cluster) {
    Job.Result result;
    try {
      if (job.changesData() && !Processes.killPostgres(host.data().path())) {
        throw new OperationException("could not kill PostgreSQL's processes", "check the disk");
      }
      if (isRepair(job)) {
        // The rules may have decided before the backup was restored.
        RecoveryTarget.requireNone(host.data());
        requireResetDataKept(job);
      }
      result = dispatch(job, local, cluster);
    } catch (OperationException e) {
      result = new Job.Result.Refused(e.text());
    } catch (IOException e) {
      result = new Job.Result.Refused(OperationException.of(e).text());
    }
    return isFailure(result) && runner.cancelled()
        ? new Job.Result.Refused("it was cancelled")
        : result;
  }

  /** Returns whether the job changes the data so that this server can follow the primary. */
  private static boolean isRepair(Job job) {
    return switch (job) {
      case Job.Recover _, Job.Rewind _, Job.Clone _ -> true;
      case Job.Initdb _,
          Job.Checkpoint _,
          Job.TrialStart _,
          Job.Inspect _,
          Job.SupplyWal _,
          Job.CheckClone _,
          Job.OfCutover _ ->
          false;
    };
  }

  /**
   * Returns whether the result is an error, which a cancellation may have caused, rather than a
   * finding.
   */
  private static boolean isFailure(Job.Result result) {
    return switch (result) {
      case Job.Result.Refused _, Job.Result.Failed _ -> true;
      case Job.Result.Done _,
          Job.Result.Converted _,
          Job.Result.Inspected _,
          Job.Result.NoRoom _,
          Job.Result.NeedsClone _ ->
          false;
    };
  }

  /** The rules may have planned the job before pg_resetwal ran, and then plan again (P-25). */
  private void requireResetDataKept(Job job) throws OperationException {
    boolean allowed = job instanceof Job.Clone clone && (clone.keep() || clone.overwrites());
    if (!allowed && host.data().resetTrace().isRecorded() && !host.data().has(Sibling.INCOMPLETE)) {
      throw new OperationException("the WAL was reset meanwhile, so the data must be kept");
    }
  }

  /**
   * Waits briefly until the primary has a slot for a new clone. A small database is copied sooner
   * than that, and a standby that gets its slot later must reconnect, which leaves the primary
   * unprotected for a moment.
   */
  public void awaitSlot(Job.Clone clone, Supplier<ClusterState> cluster) {
    BooleanSupplier over =
        () ->
            runner.cancelled() || !SlotSettings.isSlotPending(host, clone.source(), cluster.get());
    if (!Processes.await(SLOT_WAIT_MS, 20, over)) {
      host.log().info("the primary has no replication slot for this server: starting without one");
    }
  }

  /** Returns whether pg_rewind has begun to write, so that a cancellation would cost a clone. */
  public boolean isRewriting() {
    Rewind work = rewinding;
    return work != null && work.isChanging();
  }

  /** Ends the job early. Any thread may call it. */
  public void cancel() {
    runner.cancel();
  }

  private Job.Result dispatch(Job job, Data local, ClusterState cluster)
      throws IOException, OperationException {
    Divergence divergence = new Divergence(host, runner, local);
    return switch (job) {
      case Job.Checkpoint(int count) -> checkpoint(count);
      case Job.TrialStart _ ->
          configuration
              .testForRestart(runner)
              .<Job.Result>map(problem -> new Job.Result.Failed(problem.text()))
              .orElse(new Job.Result.Done());
      case Job.Inspect(Address source) ->
          inspect(new Source(host, runner, source), divergence, local, cluster);
      case Job.SupplyWal(Address source) ->
          new MissingWal(host, runner, new Source(host, runner, source)).supply();
      case Job.Recover(Position fork) -> {
        configuration.ensureLoadable();
        yield new CrashRecovery(host, runner, progress, local).run(fork);
      }
      case Job.Rewind rewind -> {
        // A rewind begins with a crash recovery, which reads the configuration.
        configuration.ensureLoadable();
        Rewind work = new Rewind(host, runner, rewind, progress);
        rewinding = work;
        yield work.run(local, divergence, new UnarchivedWal(host, local, cluster));
      }
      case Job.CheckClone(Job.Clone clone) ->
          new CloneCheck(host, runner, clone, cluster).run(divergence);
      case Job.Clone clone -> runClone(clone, local, cluster);
      case Job.OfCutover step -> new CutoverJob(host, runner, cluster, progress).run(step);
      case Job.Initdb _ -> initdb();
    };
  }

  private Job.Result runClone(Job.Clone clone, Data local, ClusterState cluster)
      throws IOException, OperationException {
    Staging.Plan plan = new Staging(host).awaitingClone(cluster);
    boolean upgrades = plan != null && plan.kind() == Cutover.Kind.UPGRADE;
    try {
      if (plan != null && upgrades) {
        CutoverJob.adoptPrograms(host, plan.programs());
      }
      return new Clone(host, runner, replacement, clone, local, cluster, progress).run();
    } finally {
      if (upgrades) {
        host.usePrograms(host.settings().programs());
      }
    }
  }

  private Job.Result inspect(Source source, Divergence divergence, Data local, ClusterState cluster)
      throws IOException, OperationException {
    try {
      return compareWith(source, divergence, local, cluster);
    } catch (OperationException refusal) {
      if (!local.crashed()) {
        throw refusal;
      }
      // Commits that wait for this very server may hold all of the primary's connections.
      try {
        return compareWith(source.throughWalSenders(), divergence, local, cluster);
      } catch (OperationException again) {
        throw refusal;
      }
    }
  }

  private Job.Result compareWith(
      Source source, Divergence divergence, Data local, ClusterState cluster)
      throws IOException, OperationException {
    Source.Facts facts = source.inspect();
    boolean endsAtFork = divergence.endsAtFork(source, facts, cluster);
    if (endsAtFork) {
      if (local.role() == Data.Role.UNMANAGED) {
        // Once the server streams, the proof can't be repeated.
        host.data().markManaged(host.data().control());
      }
      if (local.crashed()) {
        // Unlike a planned stop, a crash has not made sure that the successor has them.
        new UnarchivedWal(host, local, cluster).save(facts, host.data().path());
      }
    }
    return new Job.Result.Inspected(
        facts.wal(),
        facts.oldest(),
        source.streamableFrom(facts),
        divergence.hasCommits(facts),
        divergence.differsBeforeFork(source, facts, cluster),
        endsAtFork);
  }

  private Job.Result checkpoint(int count) {
    StallWatch watch = new StallWatch(StallWatch.LOCAL_PATIENCE);
    try (SqlSession session = SqlSession.open(host, SqlSession.DATABASE)) {
      runner.onCancel(session::abort);
      long checkpointer = session.row(CHECKPOINTER).number();
      watch.start(() -> Processes.activity(checkpointer), session::abort);
      session.setTimeout(0);
      for (int done = 0; done < count; done++) {
        session.change("checkpoint");
      }
      return new Job.Result.Done();
    } catch (SQLException e) {
      return new Job.Result.Failed(
          "a checkpoint failed ("
              + watch.verdict().orElse(SqlSession.describe(e))
              + "): see PostgreSQL's log");
    } finally {
      watch.stop();
    }
  }

  private Job.Result initdb() throws IOException, OperationException {
    Path target = replacement.begin(false);
    host.log().info("initdb begins");
    // Without a locale, LC_ALL=C would make the encoding SQL_ASCII.
    Runner.Output output =
        runner.run(
            600,
            host.program("initdb"),
            "-D",
            target.toString(),
            "--encoding=UTF8",
            "--locale=C.UTF-8",
            "--username=" + host.settings().superuser(),
            "--data-checksums",
            "--auth-local=peer",
            "--auth-host=scram-sha-256");
    if (!output.succeeded()) {
      return new Job.Result.Failed("initdb failed: " + output.error());
    }
    Path hbaFile = host.settings().hbaFile();
    if (hbaFile != null) {
      Disk.replace(target.resolve("pg_hba.conf"), Files.readAllBytes(hbaFile));
    }
    Path conf = target.resolve("postgresql.conf");
    Files.writeString(conf, "wal_keep_size = '256MB'\n", StandardOpenOption.APPEND);
    Disk.sync(conf);
    if (host.data().hasDatabase()) {
      throw new OperationException(
          "a database has appeared in " + host.data().path() + ", and is kept");
    }
    // Marks may be left from a directory that an administrator has removed.
    host.data().markStandby();
    host.data().markComplete();
    new ReinitRequest(host.settings()).complete();
    replacement.finish(false);
    return new Job.Result.Done();
  }
}
