package org.rale.pg.server.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.pg.config.Settings;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.slf4j.helpers.NOPLogger;

/** How an agent treats the files that it finds after a reboot. */
class RebootTest {
  @TempDir Path home;
  private Host host;
  private Path lock;

  @BeforeEach
  void install() throws Exception {
    Path postgres =
        Files.writeString(home.resolve("postgres"), "#!/bin/sh\necho '(PostgreSQL) 15.1'\n");
    assertThat(postgres.toFile().setExecutable(true)).isTrue();
    String settings =
        "node = a\ndata_directory = %1$s/data\nbin_directory = %1$s\nsocket_directory = %1$s\n"
            .formatted(home);
    host =
        new Host(
            Settings.read(Files.writeString(home.resolve("conf"), settings)), NOPLogger.NOP_LOGGER);
    Files.createDirectory(host.data().path());
    lock = Files.createFile(host.data().beside(Sibling.LOCK));
  }

  @Test
  void instanceIdIsNotInheritedByAnotherMachineOrACopy() throws Exception {
    new InstanceFile(host, "here").write("ab12");
    assertThat(new InstanceFile(host, "here").read()).isEqualTo("ab12");
    assertThat(new InstanceFile(host, "there").read()).isEmpty();

    Files.copy(Files.move(lock, home.resolve("original")), lock);
    assertThat(new InstanceFile(host, "here").read()).isEmpty();
  }

  @Test
  void instanceIdIsNotReusedIfTheMachineIsKnownOnlyByALoopbackAddress() {
    InstanceFile file = new InstanceFile(host, InstanceFile.machine("127.0.0.1"));
    file.write("ab12");
    assertThat(file.read()).isEmpty();
  }

  @Test
  void lockFilesAreRemovedUnlessAnotherServerOwnsThem() throws Exception {
    Path socketLock = Disk.withSuffix(host.socket(), ".lock");
    for (String left : new String[] {"", "\0\0\0", "1\n" + host.data().path() + "\n0\n"}) {
      Path pidFile = Files.writeString(host.data().file("postmaster.pid"), left);
      Files.writeString(socketLock, left);
      host.data().removeLockFiles();
      assertThat(pidFile).doesNotExist();
      assertThat(socketLock).doesNotExist();
    }
    Files.writeString(socketLock, "1\n/other/data\n0\n");
    host.data().removeLockFiles();
    assertThat(socketLock).exists();
  }

  @Test
  void p05NoteOnTheSynchronousStandbyCountsOnlyIfTheLastAgentHasLeftIt() throws Exception {
    Files.createDirectories(host.settings().stateDirectory());
    assertThat(isObeyedAfter(locks -> locks.appoint(DirectoryLocks.SELF, true))).isTrue();
    assertThat(isObeyedAfter(locks -> locks.rememberSync(false))).isFalse();
    Files.writeString(host.state("lock"), Integer.MAX_VALUE + "\n");
    assertThat(isObeyedAfter(locks -> locks.rememberSync(true))).isFalse();
  }

  private boolean isObeyedAfter(Consumer<DirectoryLocks> agent) throws Exception {
    DirectoryLocks previous = new DirectoryLocks(host);
    previous.acquire();
    agent.accept(previous);
    previous.release();
    DirectoryLocks next = new DirectoryLocks(host);
    next.acquire();
    next.release();
    return next.wasSyncObeyed();
  }
}
