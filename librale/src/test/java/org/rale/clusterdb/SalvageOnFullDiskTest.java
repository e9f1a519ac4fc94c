package org.rale.clusterdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.rale.dstore.DStore;
import org.rale.raft.HardState;
import org.rale.raft.SnapshotMeta;
import org.rale.wire.Identity;

final class SalvageOnFullDiskTest {
  private final Random random = new Random(1);
  private final VirtualStorage home = new VirtualStorage(random);
  private final VirtualStorage elsewhere = new VirtualStorage(random);
  private int pauses;

  private String save(Salvage.Pause pause) {
    home.limitTo(0);
    return new Salvage(
            new Identity(7, 1, 9),
            HardState.INITIAL,
            SnapshotMeta.NONE,
            new DStore().freeze(),
            List.of())
        .save(() -> home, () -> elsewhere, random, pause);
  }

  @Test
  void S_21_salvageWaitsForDiskSpace() throws Exception {
    elsewhere.limitTo(0);

    save((lack, failure) -> {
      home.limitTo(++pauses < 50 ? 0 : Long.MAX_VALUE);
      return true;
    });

    assertThat(home.exists(LostFile.SAVED)).isTrue();
    assertThat(home.exists(LostFile.MARKER)).isFalse();
  }

  @Test
  void S_21_salvageFallsBackToAnotherDirectoryAfterLongWait() throws Exception {
    save((lack, failure) -> ++pauses < 50);

    assertThat(pauses).isEqualTo(20);
    assertThat(elsewhere.exists(LostFile.SAVED)).isTrue();
  }

  @Test
  void S_21_salvageThatStopsWaitingForSpaceLeavesDataLossMarker() throws Exception {
    String outcome = save((lack, failure) -> false);

    assertThat(outcome).contains("has lost acknowledged writes");
    assertThat(home.exists(LostFile.MARKER)).isTrue();
  }
}
