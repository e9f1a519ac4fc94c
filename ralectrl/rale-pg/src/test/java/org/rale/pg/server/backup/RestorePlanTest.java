package org.rale.pg.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.pg.host.OperationException;
import org.rale.postgres.ClusterState;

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
          full work diff restore:1,               ,  2, 0, backup 2 on timeline 1
          full work diff restore:1,               ,  2, 2, no such backup leads to timeline 2
          full work restore:0 restore:1 work,    2, '', 0, backup 0 on timeline 2
          full work lose work,                   1, '', 0, backup 0 on timeline 1
          full work lose work,                   3, '', 0, the archive lacks
          full work lose work,                    , '', 0, the archive lacks
          full lose diff work,                    , '', 0, backup 2 on timeline 1
          work full,                             0, '', 0, the earliest time
          full,                                   ,  9, 0, there is no backup 9
          """)
  void choiceFollowsTheHistoryThatWasTheClustersAtTheTarget(
      String events, Integer hour, String label, long timeline, String expected)
      throws IOException {
    ArchiveModel model = ArchiveModel.of(events);
    Instant time = hour == null ? Instant.MAX : ArchiveModel.time(hour, 30);

    assertThat(choice(model, new RestorePlan.Target(time, label, timeline), model.cluster(), 15))
        .startsWith(expected);
  }

  @Test
  void clusterKeepsToItsOwnTimelineIfACopyHasArchivedAHigherOne() throws IOException {
    ArchiveModel model = ArchiveModel.of("full work");
    ClusterState cluster = model.cluster();
    model.live("failover");

    assertThat(choice(model, LATEST, cluster, 15)).isEqualTo("backup 0 on timeline 1");
  }

  @Test
  void backupOfAnotherMajorVersionIsRefused() throws IOException {
    assertThat(choice(ArchiveModel.of("full"), LATEST, ClusterState.EMPTY, 16))
        .contains("is of PostgreSQL 15");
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
                    "restore:" + random.nextInt(model.hours.size()))
                .get(random.nextInt(5)));
        // Only a later segment shows that one is lost.
        model.live("work");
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
      RestorePlan plan = RestorePlan.choose(target, model.catalog(), model, model.cluster(), 15);
      assertThat(plan.backup()).as(where).isEqualTo(latest);
      assertThat(model.hours)
          .as(where)
          .anyMatch(
              each -> each.timeline() == plan.lineage().timeline() && each.wal().containsAll(wal));
    } else {
      assertThat(choice(model, target, model.cluster(), 15))
          .as(where)
          .startsWith("the archive lacks");
    }
  }

  private static List<String> walOf(ArchiveModel model, Catalog.Backup backup) {
    return model.hours.get(Integer.parseInt(backup.label())).wal();
  }

  private static String choice(
      ArchiveModel model, RestorePlan.Target target, ClusterState cluster, int version)
      throws IOException {
    try {
      RestorePlan plan = RestorePlan.choose(target, model.catalog(), model, cluster, version);
      return "backup " + plan.backup().label() + " on timeline " + plan.lineage().timeline();
    } catch (OperationException e) {
      return e.text();
    }
  }
}
