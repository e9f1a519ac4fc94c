package org.rale.pg.supervisor;

import java.io.IOException;
import java.util.List;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Runner;
import org.rale.pg.host.StallWatch;

/**
 * Lets data whose WAL was reset start as a standby. pg_resetwal records wal_level = minimal, which
 * recovery refuses, and only a start without recovery corrects that.
 */
final class ResetStart {
  private ResetStart() {}

  static void prepare(Host host) throws IOException, OperationException {
    DataDirectory data = host.data();
    if (data.control().minimalWal()) {
      correctWalLevel(host);
    }
    // The choice covers a reset that was repeated after the first had been found.
    data.resetTrace().record(data.control());
  }

  private static void correctWalLevel(Host host) throws IOException, OperationException {
    DataDirectory data = host.data();
    // The archive must not get the new WAL on a timeline that other servers share.
    List<String> command =
        List.of(
            host.program("postgres"),
            "--single",
            "-D",
            data.path().toString(),
            "--archive_mode=off",
            "--recovery_init_sync_method=syncfs",
            "--log_destination=stderr",
            "template1");
    data.removeLockFiles();
    Runner.Output output;
    try {
      // Single-user mode refuses to run as a standby.
      Disk.deleteEntry(data.file("standby.signal"));
      Disk.deleteEntry(data.file("recovery.signal"));
      output =
          new Runner(host)
              .runWhileAdvancing(
                  StallWatch.LOCAL_PATIENCE,
                  Processes::activity,
                  host.process(command),
                  line -> true);
    } finally {
      Processes.killPostgres(data.path());
      data.leaveStandbySignal();
    }
    // The exit code also tells of the session, which is of no interest.
    if (!output.succeeded() && data.control().minimalWal()) {
      throw new OperationException(
          "PostgreSQL does not start after pg_resetwal (%s)".formatted(output.error()),
          "correct that, or force a failover to another server");
    }
  }
}
