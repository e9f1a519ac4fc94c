package org.rale.ralectrl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MachineTest {
  @Test
  void renamingAFileToOldKeepsEarlierCopiesAsNumberedBackups(@TempDir Path home) throws Exception {
    Machine machine =
        new Machine(
            home.resolve("raled.conf"),
            home,
            Machine.Kind.CALLERS,
            home.resolve("raled"),
            Duration.ofMinutes(1));
    Path file = home.resolve("cluster.db");

    machine.setAside(Files.writeString(file, "first"));
    machine.setAside(Files.writeString(file, "second"));
    machine.setAside(file);

    assertThat(file).doesNotExist();
    assertThat(home.resolve("cluster.db.old")).hasContent("second");
    assertThat(home.resolve("cluster.db.old.~1~")).hasContent("first");
  }
}
