package org.rale;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.FileLostException;
import org.rale.clusterdb.RewriteLimits;
import org.rale.wire.Identity;

/** Another program removes or changes the cluster.db of a running node. */
@Timeout(60)
@Tag("slow")
final class LostFileTest {
  enum Mishap {
    DELETED,
    RENAMED,
    DIRECTORY_DELETED,
    DIRECTORY_REPLACED,
    REPLACED,
    TRUNCATED,
    OVERWRITTEN,
    HEADER_OVERWRITTEN
  }

  @TempDir Path home;
  private Path data;
  private Path file;
  private Path oldCopy;
  private Rale node;

  @BeforeEach
  void found() throws Exception {
    data = home.resolve("data");
    file = data.resolve("cluster.db");
    start();
    node.processCommand("ADD 1 node1 127.0.0.1 7401 7501");
    assertThat(node.processCommand("PUT k old")).isEqualTo("OK: old");
    oldCopy = Files.copy(file, home.resolve("copy"));
    assertThat(node.processCommand("PUT k new")).isEqualTo("OK: new");
    assertThat(file).hasSize(Files.size(oldCopy));
  }

  @AfterEach
  void stop() throws Exception {
    node.close();
  }

  private void start() throws Exception {
    RaleConfig config =
        new RaleConfig(
            1,
            "node1",
            "127.0.0.1",
            7401,
            7501,
            1,
            data,
            0,
            1 << 20,
            RewriteLimits.DEFAULT,
            150,
            300,
            50,
            30_000,
            List.of());
    node = Rale.init(config, new MemoryNetwork().transport(1));
  }

  private void cause(Mishap mishap) throws Exception {
    switch (mishap) {
      case DELETED -> Files.delete(file);
      case RENAMED -> Files.move(file, home.resolve("moved"));
      case DIRECTORY_DELETED -> {
        Files.delete(file);
        Files.delete(data.resolve("cluster.lock"));
        Files.delete(data);
      }
      case DIRECTORY_REPLACED -> {
        Files.move(data, home.resolve("moved"));
        Files.createDirectory(data);
        Files.copy(oldCopy, file);
      }
      case REPLACED -> Files.move(oldCopy, file, REPLACE_EXISTING);
      case TRUNCATED -> Files.write(file, new byte[0]);
      case OVERWRITTEN -> Files.write(file, Files.readAllBytes(oldCopy));
      case HEADER_OVERWRITTEN -> Files.write(file, new byte[100], StandardOpenOption.WRITE);
    }
  }

  private void assertNothingIsLost(Mishap mishap, Runnable afterwards) throws Exception {
    Identity identity = node.view().self();
    cause(mishap);
    byte[] foreign = Files.exists(file) ? Files.readAllBytes(file) : null;
    afterwards.run();

    FileLostException loss = catchThrowableOfType(FileLostException.class, node::finit);

    assertThat(loss).hasMessageContainingAll(file + "\" was", file + ".saved");
    if (foreign != null) {
      assertThatThrownBy(this::start)
          .isInstanceOf(ClusterDbException.class)
          .hasMessageContaining("may lack acknowledged writes");
      assertThat(file).hasBinaryContent(foreign);
      Files.delete(file);
    }
    start();
    assertThat(node.view().self()).isEqualTo(identity);
    assertThat(node.processCommand("GET k")).isEqualTo("OK: new");
  }

  @ParameterizedTest
  @EnumSource
  void S_21_noWriteIsAcknowledgedAfterTheDataFileIsLost(Mishap mishap) throws Exception {
    assertNothingIsLost(
        mishap,
        () ->
            assertThatThrownBy(() -> node.processCommand("PUT later v"))
                .hasCauseInstanceOf(FileLostException.class));
  }

  @ParameterizedTest
  @EnumSource
  void S_21_cleanStopSalvagesDataOfLostFile(Mishap mishap) throws Exception {
    assertNothingIsLost(mishap, () -> {});
  }

  @Test
  void S_21_idleNodeDetectsDeletedDataFile() throws Exception {
    assertNothingIsLost(
        Mishap.DELETED,
        () -> assertThatThrownBy(node::run).hasCauseInstanceOf(FileLostException.class));
  }

  @Test
  void S_21_dataIsSalvagedElsewhereIfDataDirectoryCannotBeRecreated() throws Exception {
    cause(Mishap.DIRECTORY_DELETED);
    Files.createFile(data);

    FileLostException loss = catchThrowableOfType(FileLostException.class, node::close);

    Files.delete(data);
    Files.createDirectory(data);
    assertStartsWithTheFileNamedBy(loss);
  }

  private void assertStartsWithTheFileNamedBy(FileLostException loss) throws Exception {
    Path saved = Path.of(loss.getMessage().replaceAll(".*Move \"(.*?)\".*", "$1"));
    Files.move(saved, data.resolve(saved.getFileName()));
    Files.delete(saved.resolveSibling("cluster.lock"));
    Files.delete(saved.getParent());
    start();
    assertThat(node.processCommand("GET k")).isEqualTo("OK: new");
  }

  @Test
  void touchingOrHardLinkingDataFileIsNotTreatedAsFileLoss() throws Exception {
    Files.setLastModifiedTime(file, FileTime.fromMillis(0));
    Files.createLink(home.resolve("link"), file);

    assertThat(node.processCommand("PUT k newer")).isEqualTo("OK: newer");
  }

  @ParameterizedTest
  @EnumSource(names = {"DELETED", "REPLACED"})
  void S_21_failedSalvageBlocksTheNextStart(Mishap mishap) throws Exception {
    cause(mishap);
    Path obstacle = Files.createDirectories(data.resolve("cluster.db.new/obstacle"));
    FileLostException loss = catchThrowableOfType(FileLostException.class, node::close);
    Files.delete(obstacle);

    assertThatThrownBy(this::start)
        .isInstanceOf(ClusterDbException.class)
        .hasMessageContaining("removed or changed");

    Files.deleteIfExists(file);
    assertStartsWithTheFileNamedBy(loss);
  }
}
