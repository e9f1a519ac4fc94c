package org.rale.pg.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.pg.host.WalDirectory;

/**
 * The input is read as the output of {@code pgbackrest repo-ls}, and as each history file from
 * {@code repo-get}. No segment may count as archived unless it is listed.
 */
final class ArchivedWalFuzzTest {
  private static final Catalog.Database DATABASE = new Catalog.Database(1, "7", "17");
  private static final long SEGMENT = 16 << 20;

  private record Archive(String text) implements ArchivedWal.Reader {
    @Override
    public void listArchive(Catalog.Database database, Consumer<String> paths) {
      text.lines().forEach(paths);
    }

    @Override
    public String readArchived(Catalog.Database database, String path) {
      return text;
    }

    @Override
    public long segmentSize(Catalog.Database database, List<String> segments) {
      segments.forEach(this::requireListed);
      return SEGMENT;
    }

    void requireListed(String segment) {
      assertThat(text).contains(segment.substring(0, 16) + "/" + segment + "-");
    }
  }

  static Stream<byte[]> seeds() {
    return Stream.of(
            path(1, 255) + path(1, 256) + path(1, 258),
            path(1, 2) + path(1, -2) + "00000002.history\n1\tFFFFFFFF/FE000148\treason\n",
            path(1, 2) + path(1, 3) + path(2, 4) + "00000002.history\n1\t0/3000148\treason\n",
            path(1, 2) + path(1, 3).replace("-", ".partial-") + "0000000100000000\n")
        .map(text -> text.getBytes(UTF_8));
  }

  private static String path(long timeline, long number) {
    String name = WalDirectory.segmentAt(timeline, number * SEGMENT, SEGMENT);
    return name.substring(0, 16) + "/" + name + "-#.zst\n";
  }

  @MethodSource("seeds")
  @FuzzTest
  void listing(byte[] input) throws Exception {
    // Otherwise most mutations would only change a checksum.
    Archive archive = new Archive(new String(input, UTF_8).replace("#", "a".repeat(40)));
    ArchivedWal wal = new ArchivedWal(archive, new Catalog(List.of(DATABASE), List.of()), DATABASE);
    for (long timeline : wal.timelines()) {
      Lineage lineage = wal.lineage(timeline);
      assertThat(lineage.firstSegment()).isNotNegative().isLessThanOrEqualTo(lineage.end());
      for (long from :
          List.of(lineage.firstSegment(), lineage.lastSegment(), lineage.fork().lsn())) {
        for (long lsn = lineage.segments().floor(from);
            lsn < lineage.endFrom(from);
            lsn += SEGMENT) {
          archive.requireListed(lineage.fileAt(lsn).orElseThrow());
        }
      }
    }
  }
}
