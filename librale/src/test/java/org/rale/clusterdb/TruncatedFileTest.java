package org.rale.clusterdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.clusterdb.Samples.NODE;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.rale.clusterdb.ClusterDbException.Kind;
import org.rale.clusterdb.VirtualStorage.PowerLoss;
import org.rale.clusterdb.VirtualStorage.Survival;
import org.rale.raft.Entry;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Payload;

/** A file truncated by an interrupted copy is rejected, but no file that a node left behind is. */
@Tag("slow")
final class TruncatedFileTest {
  private final VirtualStorage storage = new VirtualStorage(new Random(1));

  /**
   * A batch of the log.
   *
   * @param formerSize how long the file was before it
   * @param before what the file held then
   */
  private record Written(int start, int end, int formerSize, Contents before) {}

  private static Recovered open(byte[] bytes) throws Exception {
    VirtualStorage copy = new VirtualStorage(new Random(1));
    copy.put(Layout.FILE, bytes);
    return ClusterDb.open(copy, NODE, new Random(3)).recovered();
  }

  /** Returns the hint. */
  private static String assertCutShort(byte[] bytes) throws Exception {
    try {
      open(bytes);
    } catch (ClusterDbException e) {
      assertThat(e.kind()).isEqualTo(Kind.DAMAGED);
      assertThat(e).hasMessage("file \"virtual/cluster.db\" is damaged at byte " + bytes.length);
      assertThat(e.detail()).startsWith("The file ends here, and was cut short: it had at least ");
      assertThat(e.hint())
          .startsWith("This happens when a copy is interrupted")
          .contains("--rejoin");
      return e.hint();
    }
    throw new AssertionError("a file of " + bytes.length + " bytes was opened");
  }

  private static Membership manyMembers() {
    return new Membership(
        IntStream.rangeClosed(1, Membership.MAX_MEMBERS)
            .mapToObj(id -> new Member(id, "n" + id, "h", 1, 2, id, true))
            .toList());
  }

  /** A log that grows the file several times, by batches of all kinds. */
  private List<Written> writeLog() throws Exception {
    ClusterDb.Opened opened = ClusterDb.open(storage, NODE, new Random(2));
    ClusterDb db = opened.db();
    Contents held = Contents.of(opened.recovered());
    List<DiskTask> tasks = new ArrayList<>(List.of(Samples.join(), Samples.write(2, 9, 1)));
    // The file grows by much more than these names take.
    Entry members = new Entry(10, 1, new Payload.Members(manyMembers()));
    tasks.add(new DiskTask.Write(0, new Batch(null, List.of(members), 0)));
    for (long index = 11; index < 91; index += 4) {
      tasks.add(Samples.write(index, index + 2, index));
      tasks.add(Samples.vote(index, 3));
      tasks.add(Samples.large(index + 3, 1, index, (int) (index * 997 % 20_000)));
    }
    List<Written> log = new ArrayList<>();
    for (DiskTask task : tasks) {
      int start = (int) db.bytes();
      int size = storage.bytes(Layout.FILE).length;
      db.perform(task);
      log.add(new Written(start, (int) db.bytes(), size, held));
      held = held.after(task);
    }
    // The founding rewrote the file.
    log.remove(0);
    log.add(new Written((int) db.bytes(), Integer.MAX_VALUE, 0, held));
    return log;
  }

  @Test
  void S_05_logCutMidBatchIsRejectedUnlessCutLiesInSpaceThatBatchAdded() throws Exception {
    List<Written> log = writeLog();
    byte[] whole = storage.bytes(Layout.FILE);
    TreeSet<Integer> lengths = new TreeSet<>();
    for (int at = log.get(0).start(); at < whole.length; at += 509) {
      lengths.add(at);
      lengths.add(at & -512);
    }
    for (Written batch : log) {
      lengths.addAll(List.of(batch.start(), batch.start() + 5, batch.start() + 40));
      lengths.addAll(List.of(batch.formerSize() - 1, batch.formerSize()));
    }
    int refused = 0;
    int opened = 0;
    int next = 0;
    for (int length : lengths.tailSet(log.get(0).start())) {
      while (length >= log.get(next).end()) {
        next++;
      }
      Written batch = log.get(next);
      byte[] cut = Arrays.copyOf(whole, length);
      if (length > batch.start() && length < batch.formerSize()) {
        assertThat(assertCutShort(cut)).contains("truncate -s " + batch.formerSize() + " FILE");
        assertThat(Contents.of(open(Arrays.copyOf(cut, batch.formerSize()))))
            .isEqualTo(batch.before());
        refused++;
      } else {
        assertThat(Contents.of(open(cut))).as("%d bytes", length).isEqualTo(batch.before());
        opened += length > batch.start() && batch.formerSize() > 0 ? 1 : 0;
      }
    }
    assertThat(refused).isGreaterThan(500);
    assertThat(opened).as("growth that was lost with its batch").isBetween(5, refused / 5);
  }

  @Test
  void S_05_truncatedSnapshotIsRejectedAtAnyLength() throws Exception {
    ClusterDb db = ClusterDb.open(storage, NODE, new Random(2)).db();
    db.perform(Samples.join());
    db.perform(Samples.write(2, 9, 1));
    db.perform(Samples.compact(7, 1, 6, 1_000));
    while (db.compacting()) {
      db.step();
    }
    int sealed = (int) db.bytes();
    db.perform(Samples.write(10, 12, 1));
    byte[] whole = storage.bytes(Layout.FILE);
    for (int at = Layout.HEADER_BYTES; at < sealed; at += 8) {
      assertCutShort(Arrays.copyOf(whole, at));
    }
  }

  @Test
  void S_05_diskFaultsAndPowerLossNeverMakeFileLookTruncated() throws Exception {
    for (int seed = 0; seed < 300; seed++) {
      Random random = new Random(seed);
      VirtualStorage disk = new VirtualStorage(new Random(seed));
      ClusterDb.Opened opened = ClusterDb.open(disk, NODE, random);
      opened.db().perform(Samples.join());
      Contents held = Contents.of(ClusterDb.open(disk, NODE, random).recovered());
      for (int life = 0; life < 12; life++) {
        disk.heal();
        opened = ClusterDb.open(disk, NODE, random);
        assertThat(Contents.of(opened.recovered()).last()).isGreaterThanOrEqualTo(held.last());
        held = liveAndDie(disk, opened, random);
      }
    }
  }

  @Test
  void S_05_fileOpensAfterFailedSyncOfItsGrowthThenRestartThenPowerLoss() throws Exception {
    for (int seed = 0; seed < 50; seed++) {
      VirtualStorage disk = new VirtualStorage(new Random(seed));
      ClusterDb db = ClusterDb.open(disk, NODE, new Random(seed)).db();
      db.perform(Samples.join());
      disk.failAt(2);
      assertThatThrownBy(() -> db.perform(Samples.large(2, 1, 1, 9_000)))
          .hasMessageContaining("SYNC");
      disk.processDeath();
      ClusterDb next = ClusterDb.open(disk, NODE, new Random(seed)).db();
      next.perform(Samples.large(2, 1, 1, 9_000));
      disk.losePowerAt(2);
      assertThatThrownBy(() -> next.perform(Samples.large(3, 1, 1, 9_000)))
          .isInstanceOf(PowerLoss.class);
      disk.powerLoss(Survival.SOME);
      assertThat(ClusterDb.open(disk, NODE, new Random(seed)).recovered().entries())
          .hasSizeBetween(2, 3);
    }
  }

  /** Returns what was durable in the end. */
  private static Contents liveAndDie(VirtualStorage disk, ClusterDb.Opened opened, Random random)
      throws IOException {
    Contents held = Contents.of(opened.recovered());
    if (random.nextBoolean()) {
      disk.limitTo(disk.usedBytes() + random.nextInt(70_000));
    }
    if (random.nextBoolean()) {
      disk.losePowerAt(1 + random.nextInt(30));
    } else {
      disk.failAt(1 + random.nextInt(30));
    }
    try {
      for (int i = 0; i < 10; i++) {
        DiskTask task = Samples.large(held.last() + 1, 1, 1, random.nextInt(30_000));
        opened.db().perform(task);
        held = held.after(task);
      }
    } catch (NoRoomException e) {
      // The file is unchanged, and the process can crash here like anywhere else.
    } catch (PowerLoss | IOException e) {
      // The next start must cope with the partial task.
    }
    if (random.nextInt(3) == 0) {
      disk.processDeath();
    } else {
      disk.powerLoss(Survival.SOME);
    }
    return held;
  }
}
