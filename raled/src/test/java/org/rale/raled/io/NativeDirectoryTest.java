package org.rale.raled.io;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NativeDirectoryTest {
  @TempDir Path dir;

  @Test
  void choosesFirstDirectoryThatCanHoldExecutableFiles() throws IOException {
    Path missing = dir.resolve("missing");
    Path file = Files.createFile(dir.resolve("file"));
    assertThat(NativeDirectory.find(List.of(missing, file, dir))).contains(dir);
    assertThat(NativeDirectory.find(List.of(missing, file))).isEmpty();
    // On Linux, files in /proc are never executable.
    assertThat(NativeDirectory.find(List.of(Path.of("/proc"), dir))).contains(dir);
    try (var left = Files.list(dir)) {
      assertThat(left).containsExactly(file);
    }
  }
}
