package org.rale.pg.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.MethodSource;

/** The input is read as a line of pg_waldump, and as the options that pgBackRest logs. */
final class BackupOutputFuzzTest {
  private static final Instant NOW = Instant.parse("2026-03-10T00:00:00Z");
  private static final List<String> LABELS = List.of("1F", "1F_2D", "1F_3I", "4F", "4F_5D");

  static Stream<byte[]> seeds() {
    return Stream.of(
            WalDumpTest.HEADER + "COMMIT 2026-03-01 14:30:00.123456 UTC",
            " --repo1-retention-full=2 --repo1-retention-diff=1 --no-expire-auto",
            " --repo1-retention-full=3 --repo1-retention-full-type=time",
            " --repo1-retention-archive=1 --repo1-retention-archive-type=diff",
            " --repo1-retention-history=0")
        .map(text -> text.getBytes(UTF_8));
  }

  @MethodSource("seeds")
  @FuzzTest
  void line(byte[] input) {
    String line = new String(input, UTF_8);
    WalDump.parse(line)
        .ifPresent(
            event ->
                assertThat(WalDump.parse(WalDumpTest.HEADER + "PREPARE gid " + line)).isEmpty());
    Retention retention = Retention.parse(line, 0);
    if (hasValidLimits(retention)) {
      check(retention);
    }
  }

  /** pgBackRest refuses any other limit before it logs its options. */
  private static boolean hasValidLimits(Retention retention) {
    return Stream.of("full", "diff", "archive")
        .map(name -> retention.settings().getOrDefault(name, Retention.FOREVER))
        .allMatch(limit -> limit.matches("\\+?0*[1-9][0-9]{0,6}"));
  }

  /** Any retention keeps the last backup, and means the same when it is passed to pgBackRest. */
  private static void check(Retention retention) {
    NavigableMap<String, Instant> ends = new TreeMap<>();
    for (String label : LABELS) {
      ends.put(label, NOW.minus(Duration.ofDays(LABELS.size() - ends.size())));
    }
    BackupSeries series = new BackupSeries(ends, Set.of(), Set.of());
    List<String> expired = retention.expired(series, NOW);
    assertThat(expired).doesNotContain("4F", "4F_5D");
    assertThat(expired.contains("1F") && !expired.contains("1F_3I")).isFalse();

    Retention passed = Retention.parse(" " + String.join(" ", retention.options()), 0);
    assertThat(passed.describe()).isEqualTo(retention.describe());
    assertThat(passed.expired(series, NOW)).isEqualTo(expired);
  }
}
