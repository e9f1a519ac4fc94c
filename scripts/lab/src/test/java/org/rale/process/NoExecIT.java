package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A hardened server: nothing may run from the directory for temporary files. Needs root. */
@Timeout(120)
class NoExecIT {
  private static final String TMP = System.getProperty("java.io.tmpdir");

  @TempDir private Path home;
  private Path data;

  @BeforeEach
  void make() throws Exception {
    data = home.resolve("n1/data");
    assumeTrue(
        new ProcessBuilder(hardened("true").command(List.of("true"))).start().waitFor() == 0,
        "no file system can be mounted here");
  }

  /**
   * Mounts TMP and the memory file system again with noexec, for one process. The test's own files
   * are in TMP, too.
   */
  private static Host hardened(String more) {
    String mounts =
        "for d in '%1$s' /dev/shm; do mount --bind \"$d\" \"$d\" && mount -o remount,bind,noexec \"$d\" || exit 1; done && %2$s"
            .formatted(TMP, more);
    List<String> words = new ArrayList<>(Host.LOOPBACK.entry());
    // The checkout may be in TMP as well.
    mounts +=
        " && mount --bind '%1$s' '%1$s' && mount -o remount,bind,exec '%1$s'"
            .formatted(Checkout.ROOT.resolve("scripts"));
    words.addAll(List.of("unshare", "-m", "sh", "-c", mounts + " && exec \"$0\" \"$@\""));
    return new Host(Host.LOOPBACK.ip(), words);
  }

  @Test
  void nativeLibrariesLoadFromDataDirectoryWhenTempDirectoryIsNoexec() throws Exception {
    String mount = "mkdir -p '%1$s' && mount -t tmpfs tmpfs '%1$s'".formatted(data);
    try (Daemon node = new Daemon(home, 1, hardened(mount))) {
      node.start();
      node.signal("USR2");
      Until.holds("epoll", () -> node.log().contains("0 client connections over epoll"));
    }
  }

  @Test
  void startFailsWithAHintIfEveryDirectoryIsNoexec() throws Exception {
    try (Daemon node = new Daemon(home, 1, hardened("true"))) {
      assertThat(node.launch().exitCode()).isEqualTo(1);
      assertThat(node.log())
          .contains("raled: Netty's native library can't be loaded from " + TMP)
          .contains("RALE_JAVA_OPTS=-Dio.netty.native.workdir=DIRECTORY");
      assertThat(node.pidFile()).doesNotExist();
    }
  }
}
