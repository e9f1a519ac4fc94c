package org.rale.pg.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.pg.host.OperationException;

/** The input is read as the output of {@code pgbackrest info}. What is accepted must be usable. */
final class CatalogFuzzTest {
  private static final Instant NOW = Instant.parse("2026-03-10T00:00:00Z");

  static Stream<byte[]> seeds() {
    return Stream.of(
            CatalogTest.INFO,
            """
            [{"repo":[{"key":1,"status":{"code":1,"message":"missing"}}],"db":[],"backup":[]}]
            """,
            """
            [{"repo":[{"key":1,"status":{"code":99,"message":"[031]: invalid option 'x'"}}]}]
            """)
        .map(text -> text.getBytes(UTF_8));
  }

  @MethodSource("seeds")
  @FuzzTest
  void info(byte[] input) {
    String text = new String(input, UTF_8);
    try {
      assertThat(Catalog.repositories(text)).isNotEmpty();
    } catch (OperationException e) {
      assertThat(e.text()).startsWith("could not understand");
    }
    try {
      check(Catalog.parse(text));
    } catch (OperationException e) {
      assertThat(e.text()).startsWith("could not ");
    }
  }

  private static void check(Catalog catalog) {
    for (Catalog.Database database : catalog.databases()) {
      assertThat(database.system()).containsOnlyDigits();
    }
    for (Catalog.Backup backup : catalog.backups()) {
      assertThat(catalog.databases()).contains(backup.database());
      assertThat(catalog.ends()).containsKey(backup.label());
      assertThat(backup.begin()).isNotNegative().isLessThanOrEqualTo(backup.end().lsn());
      assertThat(backup.bytes()).isNotNegative();
      assertThat(backup.began().toEpochMilli()).isNotNegative();
      assertThat(backup.ended().toEpochMilli()).isPositive();
    }
    BackupSeries series = BackupSeries.of(catalog, /* annotated= */ false, 2);
    assertThat(Retention.EVERYTHING.allowingFor(series, NOW).expired(series, NOW)).isEmpty();
  }
}
