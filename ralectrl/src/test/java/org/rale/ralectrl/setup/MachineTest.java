package org.rale.ralectrl.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MachineTest {
  private static Machine machine(Path home) {
    return new Machine(
        home.resolve("raled.conf"),
        home,
        Machine.Kind.CALLERS,
        home.resolve("raled"),
        Duration.ofMinutes(1));
  }

  @Test
  void keyIsNeverWrittenThroughALink(@TempDir Path home) throws Exception {
    Machine machine = machine(home);
    Path elsewhere = Files.createDirectory(home.resolve("elsewhere"));
    Files.createDirectory(machine.tls(""));
    Files.createSymbolicLink(machine.tls("secret"), elsewhere);
    Files.createSymbolicLink(machine.tls("secret.new"), elsewhere.resolve("copy"));

    machine.writeTls("secret", "600", "text");

    assertThat(elsewhere).isEmptyDirectory();
    assertThat(machine.tls("secret")).hasContent("text");
  }

  @Test
  void configurationFollowsALinkUnlessThatDangles(@TempDir Path home) throws Exception {
    Path target = home.resolve("target");
    Files.createSymbolicLink(home.resolve("raled.conf"), target);
    assertThatThrownBy(() -> machine(home).writeConfig("new")).hasMessageContaining("link");
    Files.writeString(target, "old");
    machine(home).writeConfig("new");
    assertThat(target).hasContent("new");
  }

  @Test
  void renamingAFileToOldKeepsEarlierCopiesAsNumberedBackups(@TempDir Path home) throws Exception {
    Machine machine = machine(home);
    Path file = home.resolve("cluster.db");

    machine.setAside(Files.writeString(file, "first"));
    machine.setAside(Files.writeString(file, "second"));
    machine.setAside(file);

    assertThat(file).doesNotExist();
    assertThat(home.resolve("cluster.db.old")).hasContent("second");
    assertThat(home.resolve("cluster.db.old.~1~")).hasContent("first");
  }
}
