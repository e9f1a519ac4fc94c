package org.rale.pg.rejoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.pg.host.PlainFiles.write;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.Position;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.Runner;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Wal;
import org.rale.pg.server.session.Source;

/** The server is on timeline 3, which began in segment 4. The primary left 2 in segment 3. */
final class DivergenceTest {
  private static final long SIZE = 16 << 20;
  private static final Position FORK = new Position(2, 3 * SIZE + 40);
  private static final Data LOCAL =
      new Data(
          PlainFiles.SYSTEM,
          new Wal(
              new Position(3, 5 * SIZE + 40),
              List.of(new Position(1, 2 * SIZE), new Position(2, 4 * SIZE + 40))),
          3,
          Data.Role.PRIMARY);

  @TempDir Path home;
  private Host host;
  private Path kept;
  private Runner runner;

  @BeforeEach
  void createDatabase() throws Exception {
    home = home.toRealPath();
    host = PlainFiles.host(home);
    kept = host.data().beside(Sibling.KEPT_WAL);
    runner = new Runner(host);
    // The WAL of another version can't be read, and so is taken to have commits.
    write(host.data().file("PG_VERSION"), "14");
    write(host.data().file("pg_wal/00000003.history"), "");
    for (int number = 2; number <= 5; number++) {
      Files.write(
          host.data()
              .file("pg_wal/" + WalDirectory.segmentAt(number < 4 ? 2 : 3, number * SIZE, SIZE)),
          PlainFiles.segment(number * SIZE, PlainFiles.SYSTEM));
    }
  }

  @Test
  void p07AllWalFromTheForkOnIsKeptOnceWithItsHistory() throws Exception {
    write(kept.resolve("partial/000000020000000000000003"), "of an interrupted copy");
    keepCommits(FORK);
    Path copy = Files.move(Disk.list(kept).get(0), kept.resolve("3-20200101-000000"));
    keepCommits(FORK);
    assertThat(Disk.list(kept)).containsExactly(copy);
    assertThat(PlainFiles.names(copy))
        .containsExactly(
            "000000020000000000000003",
            "00000003.history",
            "000000030000000000000004",
            "000000030000000000000005",
            "README");
    keepCommits(new Position(2, FORK.lsn() - SIZE));
    assertThat(Disk.list(kept)).hasSize(2);
  }

  @Test
  void onlyTheOldestOfElevenCopiesIsRemoved() throws Exception {
    Path foreign = write(kept.resolve("0-0-notes"), "mine");
    for (int index = 0; index < 10; index++) {
      write(kept.resolve("%d-200%d0101-000000/README".formatted(index + 5, index)), "earlier");
    }
    keepCommits(FORK);
    assertThat(PlainFiles.names(kept)).hasSize(11).doesNotContain("5-20000101-000000");
    assertThat(foreign).hasContent("mine");
  }

  @Test
  void canceledCopyIsNotTakenForAWholeOne() throws Exception {
    runner.cancel();
    assertThatThrownBy(() -> keepCommits(FORK)).isInstanceOf(OperationException.class);
    assertThat(PlainFiles.names(kept)).containsExactly("partial");
  }

  @Test
  void p07AnotherDatabaseHasCommitsEvenWithTheSameHistory() throws Exception {
    Divergence divergence = new Divergence(host, runner, LOCAL);
    assertThat(divergence.hasCommits(new Source.Facts(LOCAL.system(), 15, LOCAL.wal(), 0, SIZE)))
        .isFalse();
    assertThat(divergence.hasCommits(new Source.Facts("7", 15, LOCAL.wal(), 0, SIZE))).isTrue();
  }

  @Test
  void p07HistoriesWithoutACommonTimelineAreTakenToDifferInCommits() throws Exception {
    write(host.data().file("PG_VERSION"), "15");
    Wal unrelated = new Wal(new Position(9, SIZE), List.of());
    assertThat(
            new Divergence(host, runner, LOCAL)
                .hasCommits(new Source.Facts(LOCAL.system(), 15, unrelated, 0, SIZE)))
        .isTrue();
  }

  private void keepCommits(Position fork) throws Exception {
    new Divergence(host, runner, LOCAL).keepCommits(fork);
  }
}
