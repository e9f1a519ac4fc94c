package org.rale.clusterdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.clusterdb.VirtualStorage.PowerLoss;
import org.rale.clusterdb.VirtualStorage.Survival;

/** What a start makes of each combination of cluster.db, the saved file and the marker. */
final class LostFileRulesTest {
  @TempDir Path directory;

  private static List<String> names(String words) {
    return Stream.of(words.split(" "))
        .filter(word -> !word.isEmpty())
        .map(word -> word.equals("db") ? "cluster.db" : "cluster.db." + word)
        .toList();
  }

  private void create(String words) throws IOException {
    for (String name : names(words)) {
      Files.createFile(directory.resolve(name));
    }
  }

  /** Returns a disk on which each file holds its own name. */
  private static VirtualStorage disk(String words) {
    VirtualStorage disk = new VirtualStorage(new Random(1));
    names(words).forEach(name -> disk.put(name, name.getBytes(UTF_8)));
    return disk;
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "db", "saved", "saved lost"})
  void S_21_nodeMayStartIfOneFileHasAllItsData(String files) throws Exception {
    create(files);
    LostFile.requireResolved(directory);
  }

  @ParameterizedTest
  @ValueSource(strings = {"db saved", "db saved lost"})
  void S_21_operatorMustChooseBetweenTwoFilesEvenForARepair(String files) throws Exception {
    create(files);
    assertThatThrownBy(() -> LostFile.requireResolved(directory))
        .hasMessageContaining("may lack acknowledged writes");
    assertThatThrownBy(() -> LostFile.requireNoConflict(directory))
        .hasMessageContaining("may lack acknowledged writes");
  }

  @ParameterizedTest
  @ValueSource(strings = {"lost", "db lost"})
  void S_21_unfinishedSaveAllowsOnlyARepair(String files) throws Exception {
    create(files);
    assertThatThrownBy(() -> LostFile.requireResolved(directory))
        .hasMessageContaining("was removed or changed while the node ran");
    LostFile.requireNoConflict(directory);
  }

  /** The link's target may be on a disk that is not mounted. */
  @ParameterizedTest
  @CsvSource({"db, saved", "saved, db", "lost, db"})
  void S_21_brokenLinkCountsAsAFile(String link, String file) throws Exception {
    create(file);
    Files.createSymbolicLink(directory.resolve(names(link).getFirst()), directory.resolve("gone"));
    assertThatThrownBy(() -> LostFile.requireResolved(directory))
        .isInstanceOf(ClusterDbException.class);
  }

  @Test
  void S_21_markerAndItsRemovalSurviveAPowerLoss() throws Exception {
    VirtualStorage disk = disk("db");
    LostFile.mark(disk);
    disk.powerLoss(Survival.NOTHING);
    assertThat(disk.names()).isEqualTo(names("db lost"));

    LostFile.unmark(disk);
    disk.powerLoss(Survival.NOTHING);
    assertThat(disk.names()).isEqualTo(names("db"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"saved", "saved lost"})
  void S_21_savedFileDurablyTakesThePlaceOfAMissingOne(String files) throws Exception {
    VirtualStorage disk = disk(files);
    LostFile.putInPlace(disk);
    disk.powerLoss(Survival.NOTHING);
    assertThat(disk.names()).containsExactly(Layout.FILE);
    assertThat(disk.bytes(Layout.FILE)).asString(UTF_8).isEqualTo(LostFile.SAVED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "db", "lost", "db lost", "db saved", "db lost saved"})
  void S_21_otherDirectoriesAreLeftAsTheyAre(String files) throws Exception {
    VirtualStorage disk = disk(files);
    LostFile.putInPlace(disk);
    assertThat(disk.names()).isEqualTo(names(files));
  }

  /** A marker beside the renamed file would have the next start refuse complete data. */
  @ParameterizedTest
  @EnumSource(Survival.class)
  void S_21_nextStartFinishesARenameThatLostPower(Survival survival) throws Exception {
    boolean lost = true;
    for (int n = 1; lost; n++) {
      VirtualStorage disk = disk("saved lost");
      disk.losePowerAt(n);
      try {
        LostFile.putInPlace(disk);
        lost = false;
      } catch (PowerLoss _) {
        // Expected: this is the injected fault.
      }
      disk.powerLoss(survival);
      disk.keepPower();
      LostFile.putInPlace(disk);
      assertThat(disk.names()).as("power loss at step %d", n).containsExactly(Layout.FILE);
    }
  }
}
