package org.rale.clusterdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** It must see all that {@link GuardedFile} looks for, and yet leave the file's times unread. */
@EnabledOnOs(OS.LINUX)
class QuietStatTest {
  @TempDir Path home;
  private Path file;
  private Object inode;
  private int fullStats;

  private final QuietStat stat =
      new QuietStat(path -> {
        fullStats++;
        return Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
      });

  @BeforeEach
  void examineFile() throws IOException {
    file = Files.writeString(Files.createDirectory(home.resolve("data")).resolve("db"), "first");
    inode = stat.of(file).fileKey();
  }

  @Test
  void writeInPlaceNeedsNoFullStat() throws IOException {
    Files.writeString(file, "other", StandardOpenOption.WRITE);

    assertThat(stat.of(file).fileKey()).isEqualTo(inode);
    assertThat(fullStats).isEqualTo(1);
  }

  @Test
  void S_21_seesAnotherLength() throws IOException {
    Files.writeString(file, "cut");

    assertThat(stat.of(file).size()).isEqualTo(3);
  }

  @Test
  void S_21_seesACopyInItsPlace() throws IOException {
    Files.move(Files.copy(file, home.resolve("copy")), file, StandardCopyOption.REPLACE_EXISTING);

    assertThat(stat.of(file).fileKey()).isNotEqualTo(inode);
  }

  @Test
  void S_21_seesALinkInItsPlace() throws IOException {
    Files.createSymbolicLink(file, Files.move(file, home.resolve("moved")));

    assertThat(stat.of(file).fileKey()).isNotEqualTo(inode);
  }

  @Test
  void S_21_seesThatItsDirectoryWasMoved() throws IOException {
    Files.move(home.resolve("data"), home.resolve("moved"));

    assertThatThrownBy(() -> stat.of(file)).isInstanceOf(NoSuchFileException.class);
    assertThatThrownBy(() -> stat.of(file)).isInstanceOf(NoSuchFileException.class);
  }
}
