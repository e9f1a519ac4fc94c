package org.rale.dstore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ThinningTest {
  private static final long ROOM = 1 << 20;

  private final List<PastEntry> entries = new ArrayList<>();

  @Test
  void hotPrefixIsEvictedEvenIfItsHotNeighborsWereEvictedEarlier() {
    PastEntry quiet = overwrite("/service/leader");
    for (int i = 0; i < 5_000; i++) {
      overwrite("/jobs/00" + i % 10);
    }
    List<byte[]> neighbors =
        IntStream.range(1, 100).mapToObj(i -> "/jobs/%02d".formatted(i).getBytes(UTF_8)).toList();

    assertThat(Thinning.of(entries, List.of(), ROOM).crowded()).isEmpty();
    Thinning.Result result = Thinning.of(entries, neighbors, ROOM);
    assertThat(result.crowded()).containsExactly("/jobs/00".getBytes(UTF_8));
    assertThat(result.kept()).containsExactly(quiet);
  }

  @Test
  void quietKeyKeepsItsHistoryAmongPreviouslyEvictedPrefixes() {
    PastEntry quiet = overwrite("/t/07/leader");
    List<byte[]> earlier = new ArrayList<>();
    IntStream.range(8, 100).forEach(i -> earlier.add("/t/%02d/".formatted(i).getBytes(UTF_8)));
    IntStream.range(0, 8).forEach(i -> earlier.add(("/t/07/" + i + "/").getBytes(UTF_8)));

    Thinning.Result result = Thinning.of(entries, earlier, ROOM);

    assertThat(result.crowded()).isEmpty();
    assertThat(result.kept()).containsExactly(quiet);
  }

  private PastEntry overwrite(String key) {
    long revision = entries.size() + 1L;
    Row row = Row.past(key.getBytes(UTF_8), new byte[256], revision, 1, revision, 0);
    PastEntry version = new PastEntry.Version(row, revision + 1, false, true);
    entries.add(version);
    return version;
  }
}
