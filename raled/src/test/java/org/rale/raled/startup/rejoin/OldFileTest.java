package org.rale.raled.startup.rejoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class OldFileTest {
  @TempDir Path directory;

  @Test
  void fileGetsASecondNameThatNeedsNoSpace() throws IOException {
    Path file = Files.writeString(directory.resolve("cluster.db.saved"), "data");
    Path kept = OldFile.keep(directory, "cluster.db.saved");
    assertThat(kept.getFileName().toString()).startsWith("cluster.db.saved.old-");
    assertThat(Files.isSameFile(kept, file)).isTrue();
  }

  @Test
  void filesThatAreKeptInQuickSuccessionAllStay() throws IOException {
    List<Path> kept = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      Path file = Files.writeString(directory.resolve("cluster.db"), "data " + i);
      kept.add(OldFile.keep(directory));
      Files.delete(file);
    }
    for (int i = 0; i < 5; i++) {
      assertThat(kept.get(i)).hasContent("data " + i);
      assertThat(kept.get(i).getFileName().toString())
          .matches("cluster\\.db\\.old-\\d{8}T\\d{6}Z(-[2-5])?");
    }
  }

  @Test
  void fileThatCanBeNeitherLinkedNorCopiedIsAnError() {
    assertThatIOException()
        .isThrownBy(() -> OldFile.keep(directory))
        .withMessageContaining("could not keep");
    assertThat(directory).isEmptyDirectory();
  }
}
