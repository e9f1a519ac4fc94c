package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.host.ControlFile.State.IN_ARCHIVE_RECOVERY;
import static org.rale.pg.host.FakeWal.SEGMENT;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.pg.host.FakePrograms;
import org.rale.pg.host.FakeWal;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.rules.model.Wal;

class SourceProbeTest {
  private final FakeWal wal = new FakeWal();
  private Host host;
  private long first;
  private long beforeLast;

  @BeforeEach
  void createStandby(@TempDir Path home) throws Exception {
    host = PlainFiles.host(home);
    first = wal.append(100);
    beforeLast = wal.append(SEGMENT);
    wal.append(100);
    wal.save(host.data().file("pg_wal"));
    FakePrograms.control(host, IN_ARCHIVE_RECOVERY);
  }

  @Test
  void oneRecordBeyondTheForkIsReported() throws Exception {
    assertThat(afterFailoverAt(beforeLast).orElseThrow().hint()).contains("it will be rewound");
  }

  @Test
  void forkBeforeTheLastRestartpointIsReportedWithoutItsSegment() throws Exception {
    Files.delete(FakeWal.file(host.data().file("pg_wal"), 1, first));
    FakePrograms.control(host, IN_ARCHIVE_RECOVERY, beforeLast, 0, 0);

    assertThat(afterFailoverAt(first)).isPresent();
  }

  @Test
  void walThatEndsAtOrBeforeTheForkIsNoObstacle() throws Exception {
    assertThat(afterFailoverAt(wal.end())).isEmpty();
    assertThat(afterFailoverAt(wal.end() + 5L * SEGMENT)).isEmpty();
  }

  @Test
  void partOfARecordBeyondTheForkIsNoObstacle() throws Exception {
    long fork = wal.end();
    wal.append(SEGMENT);
    wal.save(host.data().file("pg_wal"));
    Files.delete(FakeWal.file(host.data().file("pg_wal"), 1, wal.end()));

    assertThat(afterFailoverAt(fork)).isEmpty();
  }

  @Test
  void onTheSameTimelineOnlyRemovedWalIsAnObstacle() throws Exception {
    Wal primary = new Wal(new Position(1, 9L * SEGMENT), List.of());

    assertThat(new SourceProbe(host).obstacleInWal(primary, SEGMENT)).isNull();
    assertThat(new SourceProbe(host).obstacleInWal(primary, 8L * SEGMENT)).isNotNull();
  }

  private Optional<Problem> afterFailoverAt(long fork) throws Exception {
    Wal primary = new Wal(new Position(2, 9L * SEGMENT), List.of(new Position(1, fork)));
    return Optional.ofNullable(new SourceProbe(host).obstacleInWal(primary, 0));
  }
}
