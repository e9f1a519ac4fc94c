package org.rale.pg.server.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DiskRoomTest {
  private static final long RESERVE_MB = 256;

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # MB: database, its tablespace, free for the data, free for the tablespace; the disk that is too small
          1000,    0, 1256,  256,
          1000,    0, 1255, 9000, /disk0
          1000,  600,  656,  856,
          1000,  600,  655, 9000, /disk0
          1000,  600, 9000,  855, /disk1
          1000, 2000,  255, 9000, /disk0
          1000,     ,  656,  856,
          1000,     ,  656,  855, /disk0
          """)
  void eachDiskNeedsItsShareAndTheReserve(
      long size, Long tablespace, long free, long freeThere, String tooSmall) {
    String refusal =
        refusal(size, place(0, free), List.of(tablespace(place(1, freeThere), tablespace)));

    assertThat(refusal).matches(tooSmall == null ? "" : ".* but " + tooSmall + " has only .*");
  }

  @Test
  void droppedTablespaceDoesNotTakeTheRoomOfALaterOneOnItsDisk() {
    DiskRoom.Place disk = place(0, 9000);

    assertThat(refusal(1000, disk, List.of(tablespace(disk, null), tablespace(disk, 10L))))
        .isEmpty();
  }

  @Test
  void workIsGivenUpOnceItHasTakenHalfOfTheReserve() {
    assertThat(DiskRoom.isExhausted(128 << 20)).isFalse();
    assertThat(DiskRoom.isExhausted(127 << 20)).isTrue();
  }

  @Test
  void copyIsRefusedExactlyIfItWouldTakeTheReserveOfADisk() {
    for (int seed = 1; seed <= 2000; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      long[] free = random.longs(3, RESERVE_MB, RESERVE_MB + 30).toArray();
      long[] left = free.clone();
      long size = random.nextLong(10);
      left[0] -= size;
      List<DiskRoom.Tablespace> tablespaces = new ArrayList<>();
      for (int disk : random.ints(random.nextInt(5), 0, 3).toArray()) {
        long share = random.nextLong(10);
        tablespaces.add(tablespace(place(disk, free[disk]), share));
        left[disk] -= share;
        size += share;
      }
      assertThat(refusal(size, place(0, free[0]), tablespaces).isEmpty())
          .as("seed %d", seed)
          .isEqualTo(LongStream.of(left).allMatch(each -> each >= RESERVE_MB));
    }
  }

  private static DiskRoom.Place place(int disk, long megabytes) {
    return new DiskRoom.Place(Path.of("/disk" + disk), disk, megabytes << 20);
  }

  private static DiskRoom.Tablespace tablespace(DiskRoom.Place place, Long megabytes) {
    return new DiskRoom.Tablespace(
        place, megabytes == null ? OptionalLong.empty() : OptionalLong.of(megabytes << 20));
  }

  private static String refusal(
      long megabytes, DiskRoom.Place data, List<DiskRoom.Tablespace> tablespaces) {
    return DiskRoom.shortage(megabytes << 20, DiskRoom.RESERVE, data, tablespaces).orElse("");
  }
}
