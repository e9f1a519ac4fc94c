package org.rale.clusterdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.rale.raft.Entry;
import org.rale.raft.HardState;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Payload;
import org.rale.wire.CompletedMove;
import org.rale.wire.Identity;

/** The file of moves, and the other task that concerns a node's identity. */
final class MovesFileTest {
  private static final Identity OWNER = new Identity(0xc1, 1, 8);
  private static final MovesFile MOVES =
      new MovesFile(
          List.of(new CompletedMove(2, 9, 5, new Location("b", 1, 2))),
          new MovesFile.Verdict(12, null, "release 0.6 has kept nothing about the other side"));
  private static final HardState RETIRED = new HardState(3, HardState.RETIRED);
  private static final MovesFile MARKED =
      new MovesFile(List.of(), new MovesFile.Verdict(20, RETIRED, "r"));

  /** Version 1, as release 0.6 writes it. Never change this. */
  private static final String VERSION_1 =
      "01 00000000000000c1 0000000000000008 000000000000000c 00000001 00000002 0000000000000009"
          + " 0000000000000005 00000001 62 0001 0002 487423d1";

  /** Version 2, as release 0.7 writes it. Never change this. */
  private static final String VERSION_2 =
      "02 00000000000000c1 0000000000000008 0000000000000014 00000000 0000000000000003 00002710"
          + " 00000001 72 5c13f4c2";

  private final SplittableRandom random = new SplittableRandom(1);

  private VirtualStorage holding(String hex) throws IOException {
    VirtualStorage storage = new VirtualStorage(random);
    try (Storage.StorageFile file = storage.open(MovesFile.NAME, true)) {
      file.write(0, ByteBuffer.wrap(HexFormat.of().parseHex(hex.replace(" ", ""))));
    }
    return storage;
  }

  @Test
  void version1IsRead() throws Exception {
    assertThat(MovesFile.read(holding(VERSION_1), OWNER)).isEqualTo(MOVES);
  }

  @Test
  void fileOfAnEarlierClusterDbIsIgnored() throws Exception {
    assertThat(MovesFile.read(holding(VERSION_1), new Identity(0xc1, 1, 7)))
        .isEqualTo(MovesFile.NONE);
    assertThat(MovesFile.read(holding(VERSION_1), new Identity(0xc2, 1, 8)))
        .isEqualTo(MovesFile.NONE);
  }

  @Test
  void S_24_verdictAppliesOnlyToTheFileThatItWasPassedOn() {
    HardState voted = new HardState(3, 1);
    assertThat(MOVES.supersedes(12, voted)).isTrue();
    assertThat(MOVES.supersedes(11, voted)).isFalse();
    assertThat(MOVES.supersedes(13, voted)).isFalse();
    assertThat(MARKED.supersedes(20, RETIRED)).isTrue();
    assertThat(MARKED.supersedes(20, voted)).isFalse();
    assertThat(MovesFile.NONE.supersedes(0, voted)).isFalse();
  }

  @Test
  void version2IsRead() throws Exception {
    assertThat(MovesFile.read(holding(VERSION_2), OWNER)).isEqualTo(MARKED);
  }

  @Test
  void memberKeepsVersion1() throws Exception {
    VirtualStorage storage = new VirtualStorage(random);
    new MovesFile(MOVES.moves(), null).write(storage, OWNER);
    ByteBuffer version = ByteBuffer.allocate(1);
    try (Storage.StorageFile file = storage.open(MovesFile.NAME, false)) {
      file.read(0, version);
    }
    assertThat(version.array()).containsExactly(1);
  }

  @Test
  void damagedFileIsRefusedByName() {
    for (String hex : List.of("", VERSION_1.replace(" 62 ", " 63 "), VERSION_1.substring(0, 19))) {
      assertThatThrownBy(() -> MovesFile.read(holding(hex), OWNER))
          .isInstanceOf(ClusterDbException.class)
          .hasMessageContaining(MovesFile.NAME);
    }
  }

  @Test
  void S_04_powerLossLeavesTheOldOrTheNewMoves() throws Exception {
    MovesFile next = MARKED;
    assertThat(outcomes(new DiskTask.StoreMoves(3, next)).stream().map(Recovered::moves))
        .containsOnly(MOVES, next)
        .endsWith(next);
  }

  @Test
  void S_04_powerLossLeavesTheWholeClusterOrNone() throws Exception {
    assertThat(
            outcomes(new DiskTask.Dissolve(3)).stream()
                .map(found ->
                    "cluster %s, term %d, entries %d"
                        .formatted(
                            found.identity().inCluster(),
                            found.hardState().term(),
                            found.entries().size())))
        .containsOnly("cluster true, term 1, entries 1", "cluster false, term 0, entries 0")
        .endsWith("cluster false, term 0, entries 0");
  }

  /** What a founder finds after a power loss at each step of the task, and lastly after its end. */
  private List<Recovered> outcomes(DiskTask task) throws Exception {
    List<Recovered> outcomes = new ArrayList<>();
    boolean completed = false;
    for (int call = 1; !completed; call++) {
      for (VirtualStorage.Survival survival : VirtualStorage.Survival.values()) {
        VirtualStorage storage = new VirtualStorage(random);
        ClusterDb db = ClusterDb.open(storage, 1, random).db();
        Membership alone =
            new Membership(
                List.of(new Member(1, "a", "a", 1, 2, db.identity().incarnation(), true)));
        db.perform(
            new DiskTask.Join(
                1,
                Founding.drawClusterId(db.identity(), random),
                new Batch(
                    new HardState(1, 0), List.of(new Entry(1, 1, new Payload.Members(alone))), 0)));
        db.perform(new DiskTask.StoreMoves(2, MOVES));
        storage.losePowerAt(call);
        try {
          db.perform(task);
          completed = true;
        } catch (VirtualStorage.PowerLoss e) {
          completed = false;
        }
        storage.keepPower();
        storage.powerLoss(survival);
        outcomes.add(ClusterDb.open(storage, 1, random).recovered());
      }
    }
    return outcomes;
  }
}
