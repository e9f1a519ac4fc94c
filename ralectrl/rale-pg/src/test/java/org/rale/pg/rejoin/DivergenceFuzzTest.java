package org.rale.pg.rejoin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.pg.host.Runner;

/** The input is read as the output of pg_waldump after a fork. Any doubt must count as a commit. */
final class DivergenceFuzzTest {
  private static final String HEADER =
      "rmgr: Transaction len (rec/tot): 34/ 34, tx: 7, lsn: 0/03000060, prev 0/03000028, desc: ";
  private static final String END =
      "\npg_waldump: error: error in WAL record at 0/3000060: invalid record length at 0/3000088";
  private static final List<String> HARMLESS =
      List.of("ABORT ", "ABORT_PREPARED ", "ASSIGNMENT ", "INVALIDATION ");

  static Stream<byte[]> seeds() {
    return Stream.of(
            "ABORT 2026-03-01 14:30:00.123456 UTC",
            HEADER + "COMMIT 2026-03-01 14:30:00.123456 UTC" + END,
            HEADER + "ASSIGNMENT xtop 7: subxacts: 8 9" + END,
            "pg_waldump: fatal: could not find a valid record after 0/3000060",
            "pg_waldump: error: could not read from file 000000010000000000000003, offset 0")
        .map(text -> text.getBytes(UTF_8));
  }

  @MethodSource("seeds")
  @FuzzTest
  void output(byte[] input) {
    String text = new String(input, UTF_8);
    assertThat(mayHaveCommits(text + "\n" + HEADER + "COMMIT " + END, 1)).isTrue();
    assertThat(mayHaveCommits(HEADER + "PREPARE gid " + text + END, 1)).isTrue();
    assertThat(mayHaveCommits(text + END, 137)).as("it was killed").isTrue();

    if (!mayHaveCommits(text, 1)) {
      assertThat(text)
          .as("only the end of the WAL excuses a failure")
          .containsAnyOf("error in WAL record", "could not find");
    }

    String line = text.lines().findFirst().orElse("");
    assertThat(mayHaveCommits(HEADER + line, 0))
        .isEqualTo(HARMLESS.stream().noneMatch(line::startsWith));
  }

  private static boolean mayHaveCommits(String text, int code) {
    List<String> lines = text.lines().toList();
    long passed = lines.stream().takeWhile(line -> !Divergence.mayBeCommit(line)).count();
    return Divergence.mayHaveCommits(
        new Runner.Output(code, lines.stream().limit(passed + 1).toList()));
  }
}
