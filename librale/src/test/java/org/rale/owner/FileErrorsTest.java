package org.rale.owner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

class FileErrorsTest {
  @TempDir Path home;

  @Test
  void namesTheFileOnceAndThenTheCause() throws IOException {
    Path file = Files.createFile(home.resolve("file"));
    Path none = home.resolve("none");
    Path below = file.resolve("below");

    check(() -> Files.delete(none), none, "No such file or directory");
    check(() -> Files.createFile(file), file, "File exists");
    check(() -> Files.delete(home), home, "Directory not empty");
    check(() -> Files.list(file).close(), file, "Not a directory");
    check(() -> Files.createFile(below), below, "Not a directory");
  }

  private static void check(Executable operation, Path file, String reason) {
    IOException failure = assertThrows(IOException.class, operation);

    assertThat(FileErrors.reason(failure)).isEqualTo(reason);
    assertThat(FileErrors.describe(failure)).isEqualTo(file + ": " + reason);
  }
}
