package org.rale.pg.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What each operation leaves after a crash. The cases that lose something test {@link CrashingDisk}
 * itself.
 */
final class DiskTest {
  private static final String ABSENT = "(absent)";

  private final DiskImage.Store images = new DiskImage.Store();
  @TempDir Path root;
  private Path file;
  private Path other;

  @BeforeEach
  void createFile() throws IOException {
    root = root.toRealPath();
    file = Files.writeString(Files.createDirectory(root.resolve("one")).resolve("file"), "old");
    other = Files.createDirectory(root.resolve("other"));
  }

  @Test
  void nothingIsWrittenThroughALink() throws Exception {
    Path link = Files.createSymbolicLink(other.resolve("key.new"), file);
    assertThatThrownBy(() -> Disk.overwrite(link, "new")).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> Disk.replace(other.resolve("key"), "new"))
        .isInstanceOf(IOException.class);
    assertThat(file).hasContent("old");
  }

  @Test
  void replacementIsAtomicAndDurable() throws Exception {
    assertThat(outcomes(file, () -> Disk.replace(file, "new")))
        .containsOnly("old", "new")
        .endsWith("new");
  }

  @Test
  void marksAreDurable() throws Exception {
    assertThat(outcomes(file, () -> Disk.unmark(file))).endsWith(ABSENT);
    assertThat(outcomes(file, () -> Disk.mark(file))).endsWith("");
  }

  @Test
  void copyIsDurable() throws Exception {
    assertThat(outcomes(other.resolve("one/file"), () -> Disk.copyInto(file.getParent(), other)))
        .endsWith("old");
  }

  @Test
  void changeOfALinkIsAtomicAndDurable() throws Exception {
    Path link = Files.createSymbolicLink(root.resolve("link"), file);
    Path next = Files.writeString(other.resolve("file"), "new");
    assertThat(outcomes(link, () -> Disk.relink(link, next)))
        .containsOnly("old", "new")
        .endsWith("new");
  }

  @Test
  void writeAndDeletionAreLostWithoutASync() throws Exception {
    assertThat(outcomes(file, () -> Disk.overwrite(file, "new"))).endsWith("old");
    assertThat(outcomes(file, () -> Disk.delete(file.getParent())))
        .contains(ABSENT)
        .endsWith("old");
  }

  @Test
  void fileThatIsRenamedBeforeItsSyncEndsUpEmpty() throws Exception {
    Path next = other.resolve("next");
    CrashingDisk.Work careless =
        () -> {
          Disk.overwrite(next, "new");
          Disk.rename(next, file);
        };
    assertThat(outcomes(file, careless)).endsWith("");
  }

  @Test
  void failedReplacementLeavesNoOtherFile() throws Exception {
    new CrashingDisk(root, images).fail(1, () -> Disk.replace(file, "new"));

    assertThat(Disk.list(file.getParent())).containsExactly(file);
    assertThat(file).hasContent("old");
  }

  /**
   * Returns the text of a file after each crash, and last after a loss of power that follows the
   * work.
   */
  private List<String> outcomes(Path watched, CrashingDisk.Work work) throws Exception {
    CrashingDisk.Recording recording = new CrashingDisk(root, images).record(work);
    List<DiskImage> states = new ArrayList<>(recording.crashes().keySet());
    states.add(recording.durable());
    List<String> texts = new ArrayList<>();
    for (DiskImage state : states) {
      images.load(state);
      texts.add(Files.exists(watched) ? Files.readString(watched) : ABSENT);
    }
    return texts;
  }
}
