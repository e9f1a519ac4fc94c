package org.rale.clusterdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.dstore.DStore;
import org.rale.raft.Entry;
import org.rale.raft.HardState;
import org.rale.raft.Payload;
import org.rale.raft.SnapshotMeta;

/** Another program changes a file in the middle of a rewrite, or it can't be examined. */
final class GuardedFileTest {
  @TempDir Path directory;
  private FileStorage storage;
  private ClusterDb db;

  @BeforeEach
  void beginRewrite() throws Exception {
    storage = FileStorage.open(directory);
    db = ClusterDb.open(storage, 1, new Random(1)).db();
    Entry entry = new Entry(1, 1, new Payload.Empty());
    db.perform(new DiskTask.Write(1, new Batch(new HardState(1, 0), List.of(entry), 1)));
    DStore table = new DStore();
    table.skip(1);
    db.perform(new DiskTask.Compact(2, new SnapshotMeta(1, 1, Samples.MEMBERS), table.freeze()));
    assertThat(db.step()).isFalse();
  }

  @AfterEach
  void close() throws Exception {
    db.close();
    storage.close();
  }

  @Test
  void S_21_rewriteDoesNotOverwriteExternallyReplacedDataFile() throws Exception {
    Path file = directory.resolve(Layout.FILE);
    Files.delete(file);
    Files.writeString(file, "the administrator's");

    assertThatThrownBy(db::step).hasMessageContaining("was replaced");

    assertThatThrownBy(db::verify).isInstanceOf(FileLostException.class);
    assertThat(file).hasContent("the administrator's");
  }

  @Test
  void S_21_rewriteFailsIfItsTemporaryFileWasReplaced() throws Exception {
    Path file = directory.resolve(Layout.NEW_FILE);
    Files.delete(file);
    Files.createFile(file);

    assertThatThrownBy(db::step).hasMessageContaining("was replaced");

    db.verify();
  }

  /** Returns the result of a check whose first lstat meets the fault. */
  private String checkWith(Fault fault) throws Exception {
    Path path = Files.writeString(directory.resolve("other"), "content");
    AtomicBoolean armed = new AtomicBoolean();
    try (ChannelFile channel = new ChannelFile(path, FileStorage.openChannel(path, false))) {
      GuardedFile file =
          new GuardedFile(
              channel,
              name -> {
                if (armed.getAndSet(false)) {
                  fault.strike(channel);
                }
                return Files.readAttributes(name, BasicFileAttributes.class);
              });
      armed.set(true);
      return file.outsideChange();
    }
  }

  private interface Fault {
    void strike(ChannelFile channel) throws IOException;
  }

  @Test
  void transientIoErrorIsNotTreatedAsFileLoss() throws Exception {
    assertThat(
            checkWith(channel -> {
              throw new IOException("Input/output error");
            }))
        .isNull();
  }

  @Test
  void S_21_descriptorClosedDuringCheckIsTreatedAsFileLoss() throws Exception {
    assertThat(checkWith(ChannelFile::close)).contains("made unreachable");
  }
}
