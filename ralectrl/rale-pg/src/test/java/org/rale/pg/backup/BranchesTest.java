package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What new machines make of an archive with faults. See {@link ArchiveModel#of} for the words. */
final class BranchesTest implements ArchivedWal.Reader, WalEvents {
  private final Set<String> unreadable = new TreeSet<>();
  private ArchiveModel model;
  private boolean unfinished;
  private String missingFile = "";

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # name,                          the hours,                       lost hour, candidates
          a promotion came to nothing,     full work failover,              2,         1
          so did a copy,                   full stray:0 failover,           1,         3
          a restore counts without WAL,    full work restore:0,             2,         2
          so does an ancestor,             full failover failover,          1,         3
          the promotion's segment is lost, full failover work,              1,         2
          and commits were left behind,    full work failover:0 work,       2,         1 2
          a copy was opened,               full drained:0,                  ,          1 2
          a failover on another branch,    full failover byhand:0 failover, ,          2 4
          an old branch without backups,   work stray:0 full,               ,          1
          it has the latest commit,        work full stray:0,               ,          1 2
          others compete anyway,           work stray:0 full stray:2 work,  ,          1 2 3
          no branch has a backup,          work stray:0 work,               ,          1 2
          nothing was archived,            full,                            0,         1
          """)
  void b01TimelineIsRuledOutOnlyOnEvidence(
      String name, String hours, @Nullable Integer lost, String candidates) throws Exception {
    model = ArchiveModel.of(hours);
    if (lost != null) {
      model.archived.remove(segment(lost));
    }

    assertThat(timelines(branches().candidates())).as(name).isEqualTo(candidates);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # name,                      the hours,                 unreadable, unfinished, candidates
          it ends at the fork,         full work failover:0,      1,          true,       2
          it may go on,                full work failover:0,      1,          false,      1 2
          a later segment follows it,  full work work failover:0, 1 2,        true,       1 2
          it has a commit,             full damage failover:0,    '',         true,       1 2
          the promotion is unreadable, full failover work,        1,          false,      2
          """)
  void b01UnreadableWalBeyondAForkIsABranchUnlessItIsKnownToHaveNoRecord(
      String name, String hours, String faulty, boolean endsAtFork, String candidates)
      throws Exception {
    model = ArchiveModel.of(hours);
    unfinished = endsAtFork;
    for (String hour : faulty.isEmpty() ? new String[0] : faulty.split(" ")) {
      unreadable.add(segment(Integer.parseInt(hour)));
    }

    assertThat(timelines(branches().candidates())).as(name).isEqualTo(candidates);
  }

  @Test
  void b01RestoreDoesNotRuleOutATimelineThatHasGoneOn() throws Exception {
    model = ArchiveModel.of("full work restore:0");
    model.archived.put(segment(1), ArchiveModel.time(3, 59));

    assertThat(timelines(branches().candidates())).isEqualTo("1 2");
  }

  @Test
  void b02MissingHistoryFileIsTakenFromADescendant() throws Exception {
    model = ArchiveModel.of("full failover failover");
    missingFile = "00000002.history";
    Branches branches = branches();

    assertThat(timelines(branches.candidates())).isEqualTo("3");
    assertThat(branches.archive.lineage(2).backups()).isEqualTo(model.backups);
  }

  @Test
  void b02MissingHistoryFileIsTakenFromTheCluster() throws Exception {
    model = ArchiveModel.of("full failover");
    missingFile = "00000002.history";
    var own = new Branches.Own(2, model.readArchived(ArchiveModel.DATABASE, missingFile));
    List<Lineage> candidates = new Branches(archive(), this, Optional.of(own)).candidates();

    assertThat(timelines(candidates)).isEqualTo("2");
    assertThat(candidates.getFirst().backups()).isEqualTo(model.backups);
  }

  @ParameterizedTest
  @CsvSource({"full work failover:0, 1", "full work failover, ''", "full work promoted:1 work, ''"})
  void b01OnlyAFailoverThatLeftCommitsBehindHasOvertakenATimeline(String hours, String overtaken)
      throws Exception {
    model = ArchiveModel.of(hours);

    assertThat(timelines(branches().overtaken())).isEqualTo(overtaken);
  }

  @ParameterizedTest
  @CsvSource({"full work restore:0 work, false", "full work work, true", "full work, false"})
  void b01BranchHasContinuedIfItLacksARestoreAndHasALaterCommit(String hours, boolean continued)
      throws Exception {
    ArchiveModel restored = ArchiveModel.of("full work restore:0");
    var restore = restored.branches(true).restore(restored.lineage()).orElseThrow();
    model = ArchiveModel.of(hours);

    assertThat(branches().continuedAfter(restore).isPresent()).isEqualTo(continued);
  }

  @Test
  void b01FormerTimelineEndsAtThePromotionOrElseWithItsLastCommit() throws Exception {
    model = ArchiveModel.of("full work failover:0 work");
    Instant afterLastCommit = ArchiveModel.time(1, 40).plusNanos(1000);
    assertThat(leftAt(branches())).contains(ArchiveModel.time(2, 0));

    GivenUp secondSite = new GivenUp(SiteBackupsTest.site("second", 1), "7", Optional.empty());
    assertThat(leftAt(new Branches(archive(), this, Optional.empty(), secondSite)))
        .as("if the other site has written it")
        .contains(afterLastCommit);

    unreadable.add(segment(2));
    assertThat(leftAt(branches())).contains(afterLastCommit);

    unreadable.add(segment(1));
    assertThat(leftAt(branches())).isEmpty();
  }

  @Test
  void backupShowsThatItsTimelineExistedIfTheWalDoesNot() throws Exception {
    model = ArchiveModel.of("full failover full");
    model.archived.remove(segment(1));

    assertThat(branches().inUseBy(model.lineage(), model.lineage()))
        .isEqualTo(model.backups.getLast().began());
  }

  private Optional<Instant> leftAt(Branches branches) throws Exception {
    return branches.leftBehindBy(model.lineage()).map(each -> each.at());
  }

  /** Returns the segment that was written in an hour, be it by a copy. */
  private String segment(int hour) {
    return model.archived.keySet().stream()
        .filter(name -> model.archived.get(name).equals(ArchiveModel.time(hour, 59)))
        .findFirst()
        .orElseThrow();
  }

  private Branches branches() throws Exception {
    return new Branches(archive(), this, Optional.empty());
  }

  private ArchivedWal archive() throws Exception {
    return new ArchivedWal(this, model.catalog(), ArchiveModel.DATABASE);
  }

  private static String timelines(List<Lineage> lineages) {
    return lineages.stream()
        .map(each -> Long.toString(each.timeline()))
        .collect(Collectors.joining(" "));
  }

  @Override
  public void listArchive(Catalog.Database database, Consumer<String> paths) {
    model.listArchive(database, path -> paths.accept(path.equals(missingFile) ? "" : path));
  }

  @Override
  public String readArchived(Catalog.Database database, String path) {
    return model.readArchived(database, path);
  }

  @Override
  public long segmentSize(Catalog.Database database, List<String> segments) {
    return model.segmentSize(database, segments);
  }

  @Override
  public Found read(Lineage lineage, Kind kind, long from, long to) {
    return unreadable.contains(lineage.fileAt(from).orElseThrow())
        ? new Found(Optional.empty(), Optional.empty(), "it is unreadable")
        : model.read(lineage, kind, from, to);
  }

  @Override
  public boolean endsBy(Lineage lineage, long lsn) {
    return unfinished;
  }
}
