package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;

final class ArchiverWatchTest {
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # archive_mode, archive_timeout, last archived, next XID, minutes later, problem
          true,  false, A, 7, 99,
          true,  false, A, 8, 14,
          true,  false, A, 8, 16, ARCHIVE_LAGGING
          true,  false, B, 8, 16,
          true,  true,  A, 8, 16,
          false, true,  A, 7,  0, ARCHIVE_GAP
          """)
  void onlyCommitsThatNothingWillArchiveAreReported(
      boolean enabled, boolean timed, String archived, long xid, int minutes, ProblemCode code) {
    ArchiverWatch watch = new ArchiverWatch();
    assertThat(watch.accept(new ArchiverWatch.Sample(true, timed, "A", 7), 0)).isEmpty();

    var later = new ArchiverWatch.Sample(enabled, timed, archived, xid);
    assertThat(watch.accept(later, minutes * 60_000L).map(Problem::code))
        .isEqualTo(Optional.ofNullable(code));
  }
}
