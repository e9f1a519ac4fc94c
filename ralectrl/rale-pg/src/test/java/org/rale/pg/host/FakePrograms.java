package org.rale.pg.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rale.agentkeys.Position;

/** Scripts in place of PostgreSQL's programs, for a host of {@link PlainFiles}. */
public final class FakePrograms {
  /** The next OID in every control file. */
  public static final long NEXT_OID = 24_576;

  private FakePrograms() {}

  public static void install(Host host, String name, String script) throws IOException {
    Path program = Files.writeString(Path.of(host.program(name)), "#!/bin/bash\n" + script);
    assertThat(program.toFile().setExecutable(true)).isTrue();
  }

  /** Makes pg_controldata report a checkpoint at the first record of a {@link FakeWal}. */
  public static void control(Host host, ControlFile.State state) throws IOException {
    control(host, state, FakeWal.FIRST, 0, 0);
  }

  public static void control(
      Host host, ControlFile.State state, long checkpoint, long minRecoveryPoint, long backupStart)
      throws IOException {
    // The agent runs the program again only if the control file has changed.
    install(host, "pg_controldata", "exec cat \"$2/global/pg_control\"");
    Files.writeString(
        host.data().file("global/pg_control"),
        """
        Database system identifier: %s
        Database cluster state: %s
        Latest checkpoint location: %s
        Minimum recovery ending location: %s
        Backup start location: %s
        Latest checkpoint's NextOID: %s
        Latest checkpoint's REDO location: %3$s
        Latest checkpoint's NextXID: 0:1000
        Latest checkpoint's NextMultiXactId: 1
        Latest checkpoint's TimeLineID: 1
        Database block size: 8192
        Min recovery ending loc's timeline: 1
        Bytes per WAL segment: %s
        WAL block size: %s
        max_connections setting: 100
        max_worker_processes setting: 8
        max_wal_senders setting: 10
        max_prepared_xacts setting: 0
        max_locks_per_xact setting: 64
        """
            .formatted(
                PlainFiles.SYSTEM,
                state,
                Position.format(checkpoint),
                Position.format(minRecoveryPoint),
                Position.format(backupStart),
                NEXT_OID,
                FakeWal.SEGMENT,
                FakeWal.PAGE));
  }
}
