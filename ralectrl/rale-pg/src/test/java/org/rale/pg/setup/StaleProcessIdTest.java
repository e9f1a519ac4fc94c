package org.rale.pg.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.pg.host.Processes;

/** After a boot, the process ID in a file may be anyone's. */
class StaleProcessIdTest {
  @TempDir Path home;

  private static long ownThread() throws Exception {
    return Long.parseLong(Path.of("/proc/thread-self").toRealPath().getFileName().toString());
  }

  @Test
  void threadIsNotAProcess() throws Exception {
    assertThat(Processes.isProcess(ProcessHandle.current().pid())).isTrue();
    assertThat(Processes.isProcess(ownThread())).isFalse();
  }

  @Test
  void agentIsStoppedOnlyForTheDataWhoseLockItHolds() throws Exception {
    Process agent =
        new ProcessBuilder(
                "sh", "-c", "exec 7>its.lock; echo; read line", "org.rale.pg.Main", "run")
            .directory(home.toFile())
            .start();
    try {
      assertThat(agent.inputReader().readLine()).isEmpty();
      Files.writeString(home.resolve("its.lock"), agent.pid() + "\n");
      Files.writeString(home.resolve("other.lock"), agent.pid() + "\n");
      assertThat(Service.stop(home.resolve("pg.conf"), home.resolve("other"), Account.SELF))
          .isFalse();
      assertThat(Service.stop(home.resolve("pg.conf"), home.resolve("its"), Account.SELF)).isTrue();
    } finally {
      agent.destroy();
    }
  }

  @Test
  void databaseIsNotRunningIfPgCtlTakesAnotherProgramForIt() throws Exception {
    Path pgCtl = Files.writeString(home.resolve("pg_ctl"), "#!/bin/sh\n");
    Files.setPosixFilePermissions(pgCtl, PosixFilePermissions.fromString("rwx------"));
    Database database = new Database(Account.SELF, new Installation(home, 15), home, home, null);
    assertThat(database.isRunning()).isTrue();
    Files.writeString(home.resolve("postmaster.pid"), ownThread() + "\n");
    assertThat(database.isRunning()).isFalse();
  }
}
