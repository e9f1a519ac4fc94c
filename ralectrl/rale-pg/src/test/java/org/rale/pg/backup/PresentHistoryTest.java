package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.States;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.rules.model.Wal;

/**
 * How the server "a" finds the history by which {@link GivenUp} and {@link Branches} judge. Its
 * site is the first, whose timelines are odd, and it has the history files of the timelines 2 and
 * 3.
 */
final class PresentHistoryTest {
  private static final BackupPolicy POLICY =
      new BackupPolicy(BackupPolicy.Location.DIRECTORY, "/backups", "main", null, 2);
  private static final Site SITE = SiteBackupsTest.site("first", 1);

  private Host host;

  @BeforeEach
  void install(@TempDir Path home) throws Exception {
    host = PlainFiles.host(home);
    PlainFiles.write(host.data().file("pg_wal/00000002.history"), "1\t0/2000000\n");
    PlainFiles.write(host.data().file("pg_wal/00000003.history"), "1\t0/2000000\n2\t0/3000000\n");
    PlainFiles.write(
        host.data().file("postgresql.conf"),
        "archive_command = '%s'\n".formatted(POLICY.archiveCommand()));
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # name,                          role,      followed, position, own timeline, present
          the primary's timeline,          writing,   1,        3,        2,            3
          the first one has no file,       writing,   1,        1,        1,            1
          the history file is missing,     writing,   1,        5,        3,
          no primary has reported,         writing,   1,        0,        3,
          the other site's timeline,       following, 1,        3,        2,            2
          the site has yet to follow,      following, 0,        3,        2,
          the server has yet to follow,    following, 1,        3,        3,
          its agent has not reported,      following, 1,        3,        ,
          a drill,                         drill,     1,        3,        3,
          """)
  void b03PresentHistoryIsKnownOnlyToAServerThatHasIt(
      String name,
      String role,
      int followed,
      long position,
      @Nullable Long own,
      @Nullable Long present) {
    ClusterState cluster =
        States.of(
            site(role) + " followed=" + followed,
            "position=" + position + " 900",
            own == null ? "node/a" : "node/a=tl=" + own);

    assertThat(GivenUp.in(POLICY, host, cluster).present().map(wal -> wal.end().timeline()))
        .as(name)
        .isEqualTo(Optional.ofNullable(present));
  }

  @Test
  void b01ClustersHistorySaysNothingOfAnotherRepository() {
    ClusterState cluster = States.of("system=7", "position=3 900");

    assertThat(GivenUp.in(POLICY.withStanza("other"), host, cluster)).isEqualTo(GivenUp.UNKNOWN);
  }

  /**
   * Backup 0 leads to timeline 2. Backup 1 lies beyond the fork, and was taken beside production.
   */
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # name,                  system, position, given up, uncounted
          the history is known,    7,      2,        1,        1
          it includes both,        7,      1,        '',       ''
          it is unknown,           7,      0,        '',       1
          the system was upgraded, 8,      1,        '',       1
          another one has forked,  8,      2,        '',       1
          """)
  void b03OnlyTheOwnKnownHistoryGivesUpABackupOrClearsIt(
      String name, String system, long position, String givenUp, String uncounted) {
    Catalog plain = ArchiveModel.of("full full").catalog();
    Catalog catalog =
        new Catalog(
            plain.databases(), plain.backups(), plain.ends(), Map.of("1", GivenUp.BOTH_WRITE));
    GivenUp known = GivenUp.of(host, States.of("system=" + system, "position=" + position + " 9"));

    assertThat(String.join(" ", known.backups(catalog))).as(name).isEqualTo(givenUp);
    assertThat(String.join(" ", known.uncounted(catalog))).as(name).isEqualTo(uncounted);
  }

  @ParameterizedTest
  @CsvSource({
    "first, 2, true",
    "first, 3, false",
    "second, 1, true",
    "second, 0, false",
    "none, 2, false"
  })
  void onlyAPairedSiteHasForeignTimelines(String side, long timeline, boolean foreign) {
    GivenUp known = new GivenUp(SiteBackupsTest.site(side, 1), "7", Optional.empty());

    assertThat(known.isForeign(timeline)).isEqualTo(foreign);
  }

  /** A history is TIMELINE:LSN for each fork, and then its timeline. */
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # name,                          history,      real history, drill
          the other site went on,          1:100 2:200 3, 1:100 2,       true
          it was lost later,               1:100 2:200 3, 1:100 2:300 5, true
          a restore went further back,     1:100 2:300 3, 1:100 2:200 5, false
          both have left at one point,     1:100 2:200 3, 1:100 2:200 5, false
          the other site has forked,       1:100 2:200 4, 1:100 2,       false
          it left this site's timeline,    1:100 3,       1:200 2,       false
          """)
  void b01DrillLeavesTheOtherSitesTimelineBeforeTheRealHistory(
      String name, String history, String real, boolean drill) {
    GivenUp known = new GivenUp(SITE, "7", Optional.of(wal(real)));

    assertThat(known.isDrill(wal(history))).as(name).isEqualTo(drill);
  }

  @Test
  void b03ProbationEndsWhenTheFirstBackupSinceThePromotionIsTwoWeeksOld() {
    ArchiveModel model = ArchiveModel.of("full failover full failover full full");
    GivenUp known = new GivenUp(SITE, "7", Optional.of(model.lineage().wal()));
    Instant end = model.backups.get(2).ended().plus(Duration.ofDays(14));

    assertThat(known.onProbation(model.catalog(), /* bothWrite= */ false, end.minusSeconds(1)))
        .containsExactlyInAnyOrder("4", "5");
    assertThat(known.onProbation(model.catalog(), /* bothWrite= */ false, end)).isEmpty();
  }

  @Test
  void b03OnlyThePresentHistoryAfterTheOtherSiteIsOnProbation() {
    ArchiveModel drilled = ArchiveModel.of("full failover failover full failover:1 failover full");
    GivenUp paired = new GivenUp(SITE, "7", Optional.of(wal("1:33554432 2:50331648 5")));
    assertThat(paired.onProbation(drilled.catalog(), /* bothWrite= */ true, Instant.EPOCH))
        .containsExactly("6");

    ArchiveModel restored = ArchiveModel.of("full full restore:0");
    GivenUp alone = new GivenUp(SITE, "7", Optional.of(restored.lineage().wal()));
    assertThat(alone.onProbation(restored.catalog(), /* bothWrite= */ true, Instant.EPOCH))
        .isEmpty();
  }

  /** A copy has archived timeline 2 beside timeline 1. */
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # name,                    system, stanza, role,    position, candidates
          the cluster archives here, 7,      main,   writing, 1,        1
          it is on the later one,    7,      main,   writing, 2,        2
          another database,          8,      main,   writing, 1,        1 2
          another stanza,            7,      other,  writing, 1,        1 2
          a drill,                   7,      main,   drill,   1,        1 2
          no primary has reported,   7,      main,   writing, 0,        1 2
          the archive lacks it,      7,      main,   writing, 5,        1 2
          """)
  void b01ClustersTimelineCountsOnlyInItsOwnRepository(
      String name, String system, String stanza, String role, long position, String candidates)
      throws Exception {
    ArchiveModel model = ArchiveModel.of("full work stray:0");
    ArchivedWal archive = new ArchivedWal(model, model.catalog(), ArchiveModel.DATABASE);
    ClusterState cluster = States.of(site(role), "system=" + system, "position=" + position + " 9");

    // The history files decide these cases, so no WAL is read.
    assertThat(Branches.of(archive, null, POLICY.withStanza(stanza), host, cluster).candidates())
        .as(name)
        .map(each -> Long.toString(each.timeline()))
        .containsExactly(candidates.split(" "));
  }

  @ParameterizedTest
  @CsvSource({"2, true", "3, false"})
  void b01ClustersHistoryShowsWhichBackupWasADrills(long position, boolean drill) throws Exception {
    ArchiveModel model = ArchiveModel.of("full failover failover full");
    ArchivedWal archive = new ArchivedWal(model, model.catalog(), ArchiveModel.DATABASE);
    ClusterState cluster = States.of(site("writing"), "system=7", "position=" + position + " 9");
    Branches branches = Branches.of(archive, null, POLICY, host, cluster);

    assertThat(branches.mayBeOfDrill(model.backups.getLast(), model.lineage())).isEqualTo(drill);
  }

  private static String site(String role) {
    return "site=version=1 role=%s number=3 pairing=p side=first paired-on=1".formatted(role);
  }

  private static Wal wal(String history) {
    List<Position> all =
        Stream.of((history + ":" + Long.MAX_VALUE).split(" "))
            .map(each -> each.split(":"))
            .map(parts -> new Position(Long.parseLong(parts[0]), Long.parseLong(parts[1])))
            .toList();
    return new Wal(all.getLast(), all.subList(0, all.size() - 1));
  }
}
