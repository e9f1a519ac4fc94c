package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Position;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.TimelineHistory;

final class RestorePlanTest {
  private static final RestorePlan.Target LATEST = new RestorePlan.Target(Instant.MAX, "", 0);

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # the hours,                        hour, label, timeline, the choice
          full work diff work,                    , '', 0, backup 2 on timeline 1
          full work diff work,                   1, '', 0, backup 0 on timeline 1
          full work diff work,                    ,  0, 0, backup 0 on timeline 1
          full failover work,                     , '', 0, backup 0 on timeline 2
          full work diff restore:1,               , '', 0, backup 0 on timeline 2
          full work diff restore:1,              2, '', 0, backup 2 on timeline 1
          full work diff restore:1,               , '', 1, backup 2 on timeline 1
          full work diff restore:1,               ,  2, 1, backup 2 on timeline 1
          full work diff restore:1,               ,  2, 2, no such backup leads to timeline 2
          full work restore:0 restore:1 work,    2, '', 0, backup 0 on timeline 2
          full work lose work,                   1, '', 0, backup 0 on timeline 1
          full work lose work,                   3, '', 0, the archive lacks
          full work lose work,                    , '', 0, the archive lacks
          full lose diff work,                    , '', 0, backup 2 on timeline 1
          full work damage,                      1, '', 0, backup 0 on timeline 1
          full work damage,                      2, '', 0, could not read
          full work damage,                       , '', 0, could not read
          work full,                             0, '', 0, the earliest time
          full,                                   ,  9, 0, there is no backup 9
          """)
  void choiceFollowsTheHistoryThatWasTheClustersAtTheTarget(
      String events, Integer hour, String label, long timeline, String expected)
      throws IOException {
    ArchiveModel model = ArchiveModel.of(events);
    Instant time = hour == null ? Instant.MAX : ArchiveModel.time(hour, 30);

    for (boolean own : List.of(true, false)) {
      assertThat(choice(model, new RestorePlan.Target(time, label, timeline), own))
          .startsWith(expected);
    }
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # the hours,                             hour, the cluster,  new machines
          full work stray:0 work,                      , timeline 1,   2 branches
          full work stray:0,                           , timeline 1,   2 branches
          full work stray:0,                          1, timeline 1,   2 branches
          full work stray:0,                          0, timeline 1,   timeline 1
          full work drained:1,                         , timeline 1,   2 branches
          full work promoted:1 work,                   , timeline 1,   2 branches
          full work stray:0 failover,                  , timeline 3,   2 branches
          full work stray:0 stray:1 work,              , timeline 1,   3 branches
          full work failover:0,                        , timeline 2,   timeline 2
          full work restore:0 failover:1,              , timeline 3,   timeline 3
          full failover failover:0,                    , timeline 3,   timeline 3
          full work failover:0,                       1, timeline 1,   timeline 1
          full damage failover:0,                     0, timeline 2,   timeline 1
          full work failover:0,                       2, timeline 2,   timeline 2
          full work failover:0 failover,              1, timeline 1,   timeline 1
          full work failover,                         1, timeline 2,   timeline 2
          full failover failover:0,                   1, timeline 2,   timeline 2
          full work restore:0 failover:1,             2, timeline 2,   timeline 2
          full work promoted:1 work failover,         2, timeline 3,   timeline 3
          full work restore05:0 failover,              , timeline 3,   timeline 3
          full work restore05:0 failover,             1, timeline 1,   timeline 1
          full work byhand:0 work,                    3, timeline 2,   2 branches
          full work byhand:0 work,                    1, --timeline 1, 2 branches
          full work,                                  2, no commit,    no commit
          """)
  void onlyCompetingBranchesNeedAChoice(String events, Integer hour, String own, String elsewhere)
      throws IOException {
    ArchiveModel model = ArchiveModel.of(events);
    var target =
        new RestorePlan.Target(hour == null ? Instant.MAX : ArchiveModel.time(hour, 30), "", 0);
    assertThat(choice(model, target, true)).contains(own.replaceFirst("^t", "backup 0 on t"));
    assertThat(choice(model, target, false))
        .contains(elsewhere.replaceFirst("^t", "backup 0 on t"));
  }

  @ParameterizedTest
  @CsvSource({
    "full work failover:0, 0, 30, false",
    "full work failover:0, 1, 30, true",
    "full work failover:0, 1, 50, true",
    "full work failover:0, 2, 30, false",
    "full work failover, 1, 30, false"
  })
  void otherTimelineIsNamedOnlyIfItsRowsDiffer(String events, int hour, int minute, boolean named)
      throws Exception {
    Branches branches = ArchiveModel.of(events).branches(true);
    RestorePlan plan =
        RestorePlan.choose(
            new RestorePlan.Target(ArchiveModel.time(hour, minute), "", 0), branches);
    assertThat(plan.otherHistories(branches))
        .hasSize(named ? 1 : 0)
        .allMatch(warning -> warning.contains("--timeline 2"));
  }

  /** The segment of hour 2 begins at 0/3000000, and has commits at the offsets 64 and 320 (hex). */
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # the hours,            minute of hour 2, the end, the fault
          full work work,         30, 1, 0/3000320,
          full work work,         30, 1, 0/3000064, without the archived commit
          full work work,          5, 1, 0/2000400, without the archived commit
          full work work,         40, 1, 0/3000321,
          full work work,         40, 1, 0/3000320, before the target
          full work diff,         30, 1, 0/3000100, before the target
          full work work,           , 1, 0/4000000,
          full work work,           , 1, 0/3000100, before the target
          full work work,           , 1, 0/3000000, before the end of the archive
          full work failover,     30, 2, 0/3000320,
          full work failover,     30, 1, 0/3000320, outside the history
          """)
  void recoveryMustEndInItsHistoryWithEveryCommitUpToTheTarget(
      String events, Integer minute, long timeline, String lsn, String fault) throws Exception {
    ArchiveModel model = ArchiveModel.of(events);
    Instant time = minute == null ? Instant.MAX : ArchiveModel.time(2, minute);
    RestorePlan plan =
        RestorePlan.choose(new RestorePlan.Target(time, "", 0), model.branches(true));
    Position ended = new Position(timeline, TimelineHistory.parseLsn(lsn));
    if (fault == null) {
      plan.requireReached(ended, plan.stop(), model, "");
    } else {
      assertThatThrownBy(() -> plan.requireReached(ended, plan.stop(), model, ""))
          .hasMessageContaining(fault);
    }
  }

  @ParameterizedTest
  @CsvSource({"full work lose work, 1, 40", "full work damage, 2, 5"})
  void wayBackGoesAsFarAsTheWal(String events, int hour, int minute) throws Exception {
    var end = new RestorePlan.Target(Instant.MAX, "", 1);
    assertThat(RestorePlan.asFarAsPossible(end, ArchiveModel.of(events).branches(true)).stop())
        .isInstanceOfSatisfying(
            RestorePlan.Stop.After.class,
            stop -> assertThat(stop.commit().time()).isEqualTo(ArchiveModel.time(hour, minute)));
  }

  @Test
  void refusalShowsEachBranch() throws IOException {
    assertThat(choice(ArchiveModel.of("full diff stray:0"), LATEST, false))
        .contains(
            "timeline 1 (no known fork, last commit at 2026-01-01 01:40:00 UTC, backup 1 and 1"
                + " earlier)",
            "timeline 2 (forked from 1 at 0/2000000, last commit at 2026-01-01 02:40:00 UTC, backup"
                + " 0)");
  }

  @Test
  void clusterDoesNotTakeACopysTimelineForItsOwnBecauseOfTheNumber() throws Exception {
    ArchiveModel model = ArchiveModel.of("full work stray:0");
    var own = new Branches.Own(2, "1\t0/3000000\tno recovery target specified\n");
    assertThat(new Branches(model.branches(false).archive, model, Optional.of(own)).candidates())
        .hasSize(2);
  }

  @Test
  void backupOnAnAbandonedTimelineCanBeVerified() throws Exception {
    ArchiveModel model = ArchiveModel.of("full work diff restore:1");
    Catalog.Backup abandoned = model.backups.get(1);
    assertThat(RestorePlan.toVerify("2", model.branches(true), abandoned).backups())
        .containsExactly(abandoned);
    assertThat(RestorePlan.toVerify("", model.branches(true), abandoned).backups())
        .containsExactly(model.backups.get(0));
  }

  @Test
  void earlierBackupsAreFallbacksUnlessAGapFollowsThem() throws Exception {
    assertThat(
            RestorePlan.choose(LATEST, ArchiveModel.of("full lose full diff").branches(true))
                .backups())
        .extracting(Catalog.Backup::label)
        .containsExactly("3", "2");
  }

  @ParameterizedTest
  @CsvSource({
    "full work, 00:20-01:40",
    "full lose diff work, 00:20-00:40 02:20-03:40",
    "full work restore:0, 00:20-02:40",
    "full work restore05:0, 00:20-01:40 02:00-02:40"
  })
  void rangeEndsWithItsLastCommit(String events, String expected) throws Exception {
    assertThat(ranges(ArchiveModel.of(events)))
        .map(range ->
            range.from().toString().substring(11, 16)
                + "-"
                + range.to().toString().substring(11, 16))
        .containsExactly(expected.split(" "));
  }

  private static List<Period.Range> ranges(ArchiveModel model) throws Exception {
    Branches branches = model.branches(true);
    return Period.ranges(Period.leadingTo(branches.candidates().get(0), branches), branches);
  }

  @Test
  void backupOfAnotherMajorVersionIsRefused() throws IOException {
    assertThatThrownBy(() -> RestorePlan.admitted(LATEST, ArchiveModel.of("full").catalog(), 16))
        .hasMessageContaining("is of PostgreSQL 15");
  }

  @Test
  void everyHourOfARandomLifeIsReachedFromItsLatestBackupOrRefusedForAGap() throws Exception {
    for (int seed = 1; seed <= 200; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      ArchiveModel model = ArchiveModel.of("full");
      for (int step = 0; step < 8; step++) {
        model.live(
            List.of(
                    "full",
                    "diff",
                    "lose",
                    "failover",
                    "failover:" + model.sharedHour(random),
                    "restore:" + random.nextInt(model.hours.size()))
                .get(random.nextInt(6)));
        // Only a later segment shows that one is lost.
        model.live("work");
      }
      assertThat(model.branches(false).candidates())
          .as("the branches of seed %d", seed)
          .extracting(Lineage::timeline)
          .containsExactly(model.lineage().timeline());
      for (Period.Range range : ranges(model)) {
        for (Instant time = range.to();
            !time.isBefore(range.from());
            time = time.minusSeconds(3000)) {
          assertThat(choice(model, new RestorePlan.Target(time, "", 0), true))
              .as("seed %d at %s", seed, time)
              .startsWith("backup");
        }
      }
      for (int hour = 0; hour < model.hours.size(); hour++) {
        judge(model, hour, "seed %d, hour %d".formatted(seed, hour));
      }
    }
  }

  private static void judge(ArchiveModel model, int hour, String where) throws Exception {
    List<String> wal = model.hours.get(hour).wal();
    Catalog.Backup latest =
        model.backups.stream()
            .filter(each -> wal.containsAll(walOf(model, each)))
            .reduce((earlier, later) -> later)
            .orElseThrow();
    RestorePlan.Target target = new RestorePlan.Target(ArchiveModel.time(hour, 30), "", 0);
    if (model.archived.keySet().containsAll(wal.subList(walOf(model, latest).size(), wal.size()))) {
      RestorePlan plan = RestorePlan.choose(target, model.branches(true));
      assertThat(plan.backups().get(0)).as(where).isEqualTo(latest);
      assertThat(model.hours)
          .as(where)
          .anyMatch(
              each -> each.timeline() == plan.lineage().timeline() && each.wal().containsAll(wal));
    } else {
      assertThat(choice(model, target, true)).as(where).startsWith("the archive lacks");
    }
  }

  private static List<String> walOf(ArchiveModel model, Catalog.Backup backup) {
    return model.hours.get(Integer.parseInt(backup.label())).wal();
  }

  private static String choice(ArchiveModel model, RestorePlan.Target target, boolean own)
      throws IOException {
    try {
      assertThat(RestorePlan.admitted(target, model.catalog(), 15)).isNotEmpty();
      RestorePlan plan = RestorePlan.choose(target, model.branches(own));
      return "backup "
          + plan.backups().get(0).label()
          + " on timeline "
          + plan.lineage().timeline();
    } catch (OperationException e) {
      return e.text();
    }
  }
}
