package org.rale.pg.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.model.Job;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;

/** The first primary has no archive_command, so all its WAL is left to its successor. */
@JobTests
final class ArchiveJobIT {
  private TestServer former;
  private Path archive;

  @BeforeEach
  void startPrimary(TestCluster cluster) throws Exception {
    archive = cluster.shared("archive");
    former = cluster.primary(Layout.PLAIN, "archive_mode = on");
    former.awaitBackground(
        "it has recorded its backlog", () -> cluster.state().has(Key.ARCHIVE_BACKLOG));
  }

  @Test
  void successorArchivesInheritedWalAndAHistoryForEachNumber(TestCluster cluster) throws Exception {
    TestServer successor = cluster.standbyOf(former);
    successor.awaitBackground(
        "it retains WAL for the archive",
        () ->
            successor
                .sql("select slot_name from pg_replication_slots where restart_lsn is not null")
                .contains("rale_wal_archive"));
    String segment = former.switchWal();
    successor.catchUp(former);

    failOverTo(successor, 3);

    for (String name : List.of(segment, "00000002.history", "00000003.history")) {
      successor.awaitBackground(name + " is archived", () -> Files.exists(archive.resolve(name)));
    }
    assertThat(archive.resolve(segment))
        .hasSameBinaryContentAs(former.data().file("pg_wal/" + segment));
  }

  @ParameterizedTest
  @ValueSource(strings = {"rewind", "keep", "BESIDE", "IN_PLACE", "DISCARDING"})
  void walThatOnlyTheFormerPrimaryHasSurvivesItsRepairAndClosesTheGap(
      String repair, TestCluster cluster) throws Exception {
    String segment = former.switchWal();
    byte[] content = Files.readAllBytes(former.data().file("pg_wal/" + segment));
    TestServer successor = cluster.standbyOf(former);
    failOverTo(successor, 2);
    successor.awaitBackground(
        "it reports the gap", () -> successor.warnings().contains(ProblemCode.ARCHIVE_GAP));

    former.complete(
        switch (repair) {
          case "rewind" -> former.rewindTo(successor);
          case "keep" -> former.cloneOf(successor, /* keep= */ true);
          default -> former.cloneOf(successor, Job.Clone.Method.valueOf(repair));
        });
    new UnarchivedWal(former.host(), former.poll().data(), cluster.state()).removeArchived();
    assertThat(former.data().file(UnarchivedWal.DIRECTORY).resolve(segment)).exists();
    former.follow(successor);

    successor.awaitBackground(
        "the gap is closed",
        () ->
            Files.exists(archive.resolve(segment))
                && !successor.warnings().contains(ProblemCode.ARCHIVE_GAP));
    assertThat(archive.resolve(segment)).hasBinaryContent(content);
  }

  private void failOverTo(TestServer successor, long timeline) throws Exception {
    former.kill();
    successor.configure(
        "archive_command = 'cp %%p %1$s/part && mv %1$s/part %1$s/%%f'".formatted(archive));
    successor.sql("select pg_reload_conf()");
    successor.promote(timeline);
  }
}
