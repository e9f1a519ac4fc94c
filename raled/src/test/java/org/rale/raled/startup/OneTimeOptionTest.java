package org.rale.raled.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class OneTimeOptionTest {
  private static final OneTimeOption RESTORE = new OneTimeOption("--restore /two\nlines", "07");

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"cluster.db, true", "cluster.db.saved, true", "cluster.db.lost, false"})
  void recordCountsOnlyBesideDataThatItCouldProtect(String file, boolean counts)
      throws IOException {
    Files.createFile(directory.resolve(file));
    assertThat(RESTORE.isRecordedIn(directory)).isFalse();
    RESTORE.write(directory);
    assertThat(RESTORE.isRecordedIn(directory)).isEqualTo(counts);
  }

  @Test
  void recordCoversNoOtherOptionOrBackup() throws IOException {
    Files.createFile(directory.resolve("cluster.db"));
    RESTORE.write(directory);
    assertThat(new OneTimeOption("--restore /two", "07").isRecordedIn(directory)).isFalse();
    assertThat(new OneTimeOption(RESTORE.option(), "08").isRecordedIn(directory)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "version=1\n07", "version=1\n07\n--restore /cut", "version=2\n07\n--new\n"})
  void incompleteOrLaterRecordIsAnError(String text) throws IOException {
    Files.createFile(directory.resolve("cluster.db"));
    Files.writeString(directory.resolve(OneTimeOption.FILE), text);
    assertThatIOException()
        .isThrownBy(() -> OneTimeOption.read(directory))
        .withMessageContaining("is damaged, or from a later release");
  }

  @Test
  void plainStartRemovesTheRecordEvenIfTheDataNeedsARepair() throws IOException {
    Files.createFile(directory.resolve("cluster.db.lost"));
    RESTORE.write(directory);
    OneTimeOption.forget(directory);
    assertThat(directory.resolve(OneTimeOption.FILE)).doesNotExist();
  }

  @Test
  void plainStartWithoutARecordTouchesNothing() {
    OneTimeOption.forget(directory.resolve("data"));
    assertThat(directory).isEmptyDirectory();
  }
}
