package org.rale.pg.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Redaction;
import org.rale.pg.host.Runner;

/** The input is read as a line of pgBackRest's log, and of its file backup.info. */
final class BackupOutputFuzzTest {
  private static final Instant NOW = Instant.parse("2026-03-10T00:00:00Z");
  private static final List<String> LABELS = List.of("1F", "1F_2D", "1F_3I", "4F", "4F_5D");
  private static final String OF_PRIMARY = "\"option-backup-standby\":false";
  private static final String SECRET = "s3cr3t";
  private static final List<String> QUOTING =
      List.of(
          "ERROR: [029]: key/value found outside of section at line 1: %s",
          "WARN: configuration file contains invalid option '%s'",
          "ERROR: [032]: '%s' is not allowed for 'repo1-type' option",
          "ERROR: [055]: unable to load '/a repo1-cipher-pass=%s/backup.info'");

  static Stream<byte[]> seeds() {
    return Stream.of(
            " --repo1-retention-full=2 --repo1-retention-diff=1 --no-expire-auto",
            " --repo1-retention-full=3 --repo1-retention-full-type=time",
            " --repo1-retention-archive=1 --repo1-retention-archive-type=diff",
            " --repo1-path=\"/a b\" --repo1-retention-history=0",
            "P01 DETAIL: backup file /data/base/1/1259 (104KB, 99.50%) checksum 0a",
            "P00   WARN: unable to check pg1: unexpected control version = 1800",
            "ERROR: [029]: missing '=' in key/value at line 4: a",
            "pg_tblspc/5={\"path\":\"/t\",\"tablespace-id\":\"5\",\"type\":\"link\"}",
            "pg_data/a={\"bni\":1,\"bno\":5,\"repo-size\":3,\"size\":9}",
            ",\"pg_data/a.gz\":{\"type\":\"file\",\"size\":12,\"time\":1",
            "  missing: 1, checksum invalid: 0, size invalid: 2, other: 0",
            "1F={" + OF_PRIMARY + "}")
        .map(text -> text.getBytes(UTF_8));
  }

  @MethodSource("seeds")
  @FuzzTest
  void line(byte[] input) throws OperationException {
    String line = new String(input, UTF_8);
    checkLog(line);
    checkTarget(line);
    new VerifyLog().add(line);
    StoredFiles files = new StoredFiles();
    files.list(line);
    files.endListing();
    List.of("[target:file]", line).forEach(files::expect);
    assertThat(files.damage()).as("without the manifest's last line").isPresent();
    if (!StandbyBackup.mayBeOfStandby("1F", List.of(line))) {
      assertThat(line).startsWith("1F=").contains(OF_PRIMARY);
    }
    assertThat(Retention.parse(" --annotation=\"a= " + line.replace('"', ' ') + "\"", 0))
        .as("a value sets no option")
        .isEqualTo(Retention.parse("", 0));

    Retention retention;
    try {
      retention = Retention.parse(line, 0);
    } catch (OperationException e) {
      assertThat(e.text()).contains("repo1-retention-");
      return;
    }
    check(retention);
  }

  private static void checkTarget(String line) {
    Manifest manifest = new Manifest();
    List.of("[backup:target]", line, "[backrest]", "backrest-checksum=0").forEach(manifest::add);
    try {
      assertThat(manifest.tablespaces().keySet())
          .hasSize(line.startsWith("pg_tblspc/") ? 1 : 0)
          .allMatch(oid -> oid.matches("\\d+"));
    } catch (OperationException e) {
      assertThat(e.text()).startsWith("could not understand");
    }
  }

  private static void checkLog(String line) {
    Repository.readLog(line, percent -> assertThat(percent).isBetween(0, 100), new ArrayList<>());
    for (String message : QUOTING) {
      String logged = Redaction.ofLine(message.formatted(SECRET + line + SECRET));
      assertThat(logged).doesNotContain(SECRET);
    }
    assertThat(Repository.failure("check", new Runner.Output(56, line.lines().toList())).text())
        .startsWith("pgbackrest check failed:")
        .doesNotContain("\n");
  }

  /** Any retention keeps the last backup, and means the same when it is passed to pgBackRest. */
  private static void check(Retention retention) throws OperationException {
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
