package org.rale.pg.rejoin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.TaskProgress;
import org.rale.agentkeys.Text;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Runner;
import org.rale.pg.host.StallWatch;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.host.WalReader;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;

/**
 * Brings a crashed primary to the clean shutdown that pg_rewind requires. pg_rewind would do that
 * itself, but the checkpoints of its recovery remove the very WAL that it reads next.
 *
 * <p>A former primary that has since run as a standby is recovered too, even if it was shut down.
 * pg_rewind reads a standby's WAL only up to the minimum recovery point, and that can date from the
 * promotion (P-16).
 */
public final class CrashRecovery {
  /** The most that every platform accepts. */
  private static final String ALL_WAL = "2047GB";

  /** Less than this may be only messages. */
  private static final long CHECKPOINT_BYTES = 1 << 20;

  private final Host host;
  private final Runner runner;
  private final Consumer<TaskProgress> progress;
  private final ControlFile control;
  private final Data local;
  private final long timeline;
  private final long end;

  // Where replay began, and what it had written when last seen. Only the runner's watch uses them.
  private long first;
  private long writtenByReplay;

  public CrashRecovery(Host host, Runner runner, Consumer<TaskProgress> progress, Data local)
      throws IOException, OperationException {
    this.host = host;
    this.runner = runner;
    this.progress = progress;
    this.control = host.data().control();
    this.local = local;
    this.timeline = local.wal().end().timeline();
    this.end = local.wal().end().lsn();
    this.first = control.checkpoint();
  }

  /** Does nothing if no recovery is needed. It may be interrupted. */
  public Job.Result run(Position fork) throws IOException, OperationException {
    DataDirectory data = host.data();
    data.restrictPermissions();
    data.removeLockFiles();
    Data.Role role = data.role(control);
    // A standby's control file covers all that it has written.
    boolean standby = role == Data.Role.STANDBY || data.isFreshCopy(control) || control.inBackup();
    if (standby || control.state() == ControlFile.State.SHUT_DOWN) {
      return new Job.Result.Done();
    }
    if (endsBefore(fork)) {
      return local.crashed()
          ? new Job.Result.Failed(
              "this former primary lacks WAL that it once wrote, as after a return to a snapshot,"
                  + " so it must be cloned")
          : new Job.Result.Done();
    }
    if (control.state().isStandby() && control.timeline() != timeline) {
      return new Job.Result.Failed(
          "this former primary has WAL of timeline %s that its control file does not cover, so it must be cloned"
              .formatted(timeline));
    }
    Optional<String> harm = RepeatedReplay.findHarm(host, control);
    if (harm.isPresent()) {
      return new Job.Result.NeedsClone(harm.get());
    }
    data.markIfCrashed(control);
    if (role == Data.Role.PRIMARY) {
      // The checkpoint of this recovery must not look like a promotion by hand.
      data.markPrimary();
    }
    List<String> command =
        List.of(
            host.program("postgres"),
            "--single",
            "-D",
            data.path().toString(),
            "--wal_keep_size=" + ALL_WAL,
            "--recovery_init_sync_method=syncfs",
            "--log_destination=stderr",
            "template1");
    progress.accept(TaskProgress.begun(TaskProgress.Task.CRASH_RECOVERY));
    Runner.Output output;
    try {
      // Single-user mode refuses to run as a standby.
      Disk.deleteEntry(data.file("standby.signal"));
      output =
          runner.runWhileAdvancing(
              StallWatch.LOCAL_PATIENCE, this::measure, host.process(command), line -> true);
    } finally {
      Processes.killPostgres(data.path());
      data.leaveStandbySignal();
    }
    // The exit code also tells of the session after the recovery, which is of no interest.
    if (data.control().state() == ControlFile.State.SHUT_DOWN) {
      return new Job.Result.Done();
    }
    output.lines().forEach(host.log()::info);
    return new Job.Result.Failed("the crash recovery before pg_rewind failed: " + output.error());
  }

  /**
   * Recovery would write its own records before the fork, where pg_rewind looks for no difference.
   */
  private boolean endsBefore(Position fork) throws IOException {
    if (new Position(timeline, end).isAfter(fork)) {
      return false;
    }
    WalReader reader =
        new WalReader(new WalDirectory(host.data().file("pg_wal")), control, timeline);
    return !reader.readToEnd(runner::cancelled) || fork.isAfter(reader.end());
  }

  /** Reports the replay, and then the checkpoint that ends it. */
  private long measure(long pid) {
    long lsn = openSegment(pid).orElse(end);
    long written = Processes.io(pid, "wchar");
    if (lsn + control.segmentSize() <= end) {
      first = Math.min(first, lsn);
      writtenByReplay = written;
      progress.accept(new TaskProgress(TaskProgress.Task.CRASH_RECOVERY, lsn - first, end - first));
    } else if (written - writtenByReplay >= CHECKPOINT_BYTES) {
      progress.accept(
          new TaskProgress(TaskProgress.Task.CHECKPOINT, written - writtenByReplay, Text.UNKNOWN));
    }
    return Processes.activity(pid);
  }

  /** Single-user mode tells its position only by the segment that it has open. */
  private OptionalLong openSegment(long pid) {
    try {
      for (Path descriptor : Disk.list(Path.of("/proc/" + pid + "/fd"))) {
        String name = Disk.name(Files.readSymbolicLink(descriptor));
        if (WalDirectory.isSegment(name)) {
          return OptionalLong.of(WalDirectory.startOf(name, control.segmentSize()));
        }
      }
    } catch (IOException e) {
      // It has just closed a file.
    }
    return OptionalLong.empty();
  }
}
