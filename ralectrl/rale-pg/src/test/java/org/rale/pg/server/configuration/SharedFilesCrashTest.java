package org.rale.pg.server.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.pg.host.CrashingDisk;
import org.rale.pg.host.DiskImage;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;

class SharedFilesCrashTest {
  private static final String LOCAL = "local all all peer";

  private long number;

  @Test
  void interruptedChangesOfRulesAreNoEditUnderALaterVersion(@TempDir Path home) throws Exception {
    Host host = PlainFiles.host(home);
    Path rules = Files.createFile(host.data().file("pg_hba.conf"));
    Files.createFile(host.data().file("postgresql.conf"));
    CrashingDisk disk = new CrashingDisk(home.toRealPath(), new DiskImage.Store());
    apply(host, LOCAL);
    int steps = disk.record(() -> apply(host, LOCAL, "host a a all md5")).steps().size();
    assertThat(steps).isPositive();

    for (int first = 0; first < steps; first++) {
      for (int second : List.of(0, first, steps / 2)) {
        disk.fail(first, () -> apply(host, LOCAL, "host b b all md5"));
        disk.fail(second, () -> apply(host, LOCAL, "host c c all md5"));
        apply(host, LOCAL);
        assertThat(SharedBlock.rules(Files.readString(rules)))
            .as("after the steps %d and %d", first, second)
            .containsExactly(LOCAL);
      }
    }
  }

  /** Each version finds a new agent, and a stopped server. */
  private void apply(Host host, String... rules) {
    number++;
    var _ =
        new SharedFiles(host, new ConfigurationKeeper(host), () -> false)
            .apply(new SharedConfiguration(number, number, "root", Map.of(), List.of(rules)));
  }
}
