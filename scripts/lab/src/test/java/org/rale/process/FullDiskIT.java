package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Node 1 has its directory on a file system of a few megabytes; creating it needs root. */
@Timeout(120)
class FullDiskIT {
  private static final String VALUE = "x".repeat(5_000);

  @TempDir private Path home;
  private String small = "";

  @BeforeEach
  void mount() throws Exception {
    small = Files.createDirectories(home.resolve("n1")).toString();
    assumeTrue(
        run("mount", "-t", "tmpfs", "-o", "size=3m", "tmpfs", small) == 0,
        "no file system can be mounted here");
  }

  @AfterEach
  void unmount() throws Exception {
    // Lazily: a process that another test is just starting may have inherited a descriptor.
    run("umount", "--lazy", small);
  }

  private void makeRoom() throws Exception {
    assertThat(run("mount", "-o", "remount,size=64m", small)).isZero();
  }

  private static int run(String... command) throws Exception {
    try {
      return new ProcessBuilder(command).redirectErrorStream(true).start().waitFor();
    } catch (IOException e) {
      return -1;
    }
  }

  @Test
  void fullDiskRefusesWritesUntilSpaceIsFreed() throws Exception {
    try (Daemon node = new Daemon(home, 1).shortTimeouts()) {
      node.start();
      node.ask("ADD " + node.words());
      int acknowledged = fill(node);
      assertThat(acknowledged).isGreaterThan(100);
      assertThat(node.says("state", "disk_full")).isTrue();

      makeRoom();
      assertRecovers(node, acknowledged);
    }
  }

  @Test
  @Tag("release")
  void S_03_fullBtrfsDiskRefusesWritesUntilSpaceIsFreed() throws Exception {
    Path image = home.resolve("image");
    try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
      file.setLength(120 << 20);
    }
    assumeTrue(run("mkfs.btrfs", "-q", "-M", image.toString()) == 0, "there is no mkfs.btrfs");
    assumeTrue(
        run("umount", small) == 0 && run("mount", "-o", "loop", image.toString(), small) == 0);
    Path filler = Path.of(small, "filler");
    try (Daemon node = new Daemon(home, 1).shortTimeouts()) {
      node.start();
      node.ask("ADD " + node.words());
      assertThat(node.ask("PUT k0 " + VALUE)).isEqualTo("OK: " + VALUE);
      assertThat(run("dd", "if=/dev/urandom", "of=" + filler, "bs=64k")).isNotZero();
      int acknowledged = Math.max(1, fill(node));
      assertThat(node.says("state", "disk_full")).isTrue();

      Files.delete(filler);
      assertRecovers(node, acknowledged);
    }
  }

  @Test
  void fullDiskFailsTheCheckOptionButAnExistingNodeStillStarts() throws Exception {
    try (Daemon node = new Daemon(home, 1).shortTimeouts()) {
      node.start();
      node.ask("ADD " + node.words());
      node.signal("TERM");
      assertThat(node.exitCode()).isZero();
      Files.write(node.data().resolve("cluster.lock"), new byte[0]);
      Files.write(node.pidFile(), new byte[0]);
      assertThat(run("dd", "if=/dev/zero", "of=" + small + "/filler", "bs=1k")).isNotZero();

      Process check = node.launch("--check").process();
      String report = new String(check.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(node.exitCode()).isEqualTo(1);
      assertThat(report)
          .contains(
              "FAILED  data directory " + node.data() + ": the disk is full: free some space");
      node.start();
      // The space that was preallocated before the disk filled up is still usable.
      fill(node);
      assertThat(node.says("state", "disk_full")).isTrue();
    }
  }

  @Test
  @Tag("release")
  void S_11_leaderWithFullDiskStepsDownAndRecoversWhenSpaceIsFreed() throws Exception {
    try (Cluster cluster = Cluster.of(home).shortTimeouts().form().whole()) {
      Daemon full = cluster.node(1);
      Until.holds(
          "node 1 leads",
          () -> full.says("role", "leader") || full.ask("TRANSFER 1").startsWith("OK"));
      // It forwards requests once another node leads, so its clients notice nothing.
      int acknowledged = 0;
      try (Client client = full.connect()) {
        while (acknowledged % 50 != 0 || !full.says("state", "disk_full")) {
          String put = "PUT k" + acknowledged + " " + VALUE;
          Until.holds("node 1 serves a write", () -> client.ask(put).startsWith("OK: "));
          acknowledged++;
        }
      }
      cluster.put("more", "x");
      assertThat(cluster.leader()).isNotEqualTo(full);
      assertThat(full.says("state", "disk_full")).isTrue();
      assertAll(cluster.leader(), acknowledged);

      makeRoom();
      Until.holds("node 1 is back", () -> full.says("state", "ok"));
      cluster.put("more", "y");
      assertAll(full, acknowledged);
    }
  }

  /** Writes until a write fails, and returns the number of acknowledged writes. */
  private static int fill(Daemon node) throws IOException {
    int acknowledged = 0;
    try (Client client = node.connect()) {
      while (client.ask("PUT k" + acknowledged + " " + VALUE).startsWith("OK: ")) {
        acknowledged++;
      }
    }
    return acknowledged;
  }

  /** Asserts that the node accepts writes again, and that all of them survive a crash. */
  private static void assertRecovers(Daemon node, int acknowledged) throws Exception {
    Until.holds("PUT more", () -> node.ask("PUT more x").equals("OK: x"));
    assertAll(node, acknowledged);
    node.kill9();
    node.start();
    Until.holds("a leader", () -> node.says("state", "ok"));
    assertAll(node, acknowledged);
  }

  private static void assertAll(Daemon node, int acknowledged) throws IOException {
    try (Client client = node.connect()) {
      for (int i = 0; i < acknowledged; i++) {
        assertThat(client.ask("GET k" + i)).as("k%d", i).isEqualTo("OK: " + VALUE);
      }
    }
  }
}
