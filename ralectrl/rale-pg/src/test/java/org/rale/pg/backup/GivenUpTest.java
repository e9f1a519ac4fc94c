package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.SiteState;
import org.rale.pg.host.OperationException;

/**
 * The repository is the first site's, whose timelines are odd. Each promotion of the model takes
 * the next number, and the hours of the other site are missing from the archive.
 */
final class GivenUpTest {
  private static final Site SITE = SiteBackupsTest.site("first", 1);

  /** The sites are switched. Timeline 3 is a drill here, and the other site goes on. */
  private static final String DRILL = "full work failover lose failover full work";

  private static ArchiveModel model(String events) {
    ArchiveModel model = ArchiveModel.of(events);
    model.archived.keySet().removeIf(name -> Long.parseLong(name.substring(0, 8), 16) % 2 == 0);
    return model;
  }

  /** Returns what a server of the site knows that is on this timeline. */
  private static GivenUp seenFrom(ArchiveModel model, long timeline) throws Exception {
    return new GivenUp(
        SITE, "7", Optional.of(model.branches(false).archive.lineage(timeline).wal()));
  }

  private static String choice(
      ArchiveModel model, Catalog catalog, GivenUp givenUp, long own, RestorePlan.Target target)
      throws IOException {
    try {
      ArchivedWal archive = new ArchivedWal(model, catalog, ArchiveModel.DATABASE);
      Optional<Branches.Own> trusted =
          own == 0 ? Optional.empty() : Optional.of(new Branches.Own(own, archive.history(own)));
      RestorePlan plan = RestorePlan.choose(target, new Branches(archive, model, trusted, givenUp));
      return "backup " + plan.backups().get(0).label() + " on " + plan.lineage().timeline();
    } catch (OperationException e) {
      return e.text();
    }
  }

  private static RestorePlan.Target target(Integer hour, long timeline) {
    return new RestorePlan.Target(
        hour == null ? Instant.MAX : ArchiveModel.time(hour, 30), "", timeline);
  }

  @ParameterizedTest
  @CsvSource({
    "1, 0, backup 0 on 1",
    " , 0, backup 0 on 1",
    "6, 0, the archive has no commit after the target",
    "6, 3, backup 5 on 3"
  })
  void followingSiteRestoresADrillOnlyOnRequest(Integer hour, long timeline, String expected)
      throws Exception {
    ArchiveModel model = model(DRILL);
    GivenUp givenUp = seenFrom(model, 2);

    assertThat(choice(model, model.catalog(), givenUp, 0, target(hour, timeline)))
        .startsWith(expected);
    assertThat(givenUp.backups(model.catalog())).containsExactly("5");
  }

  @Test
  void repositoryWithOnlyADrillRestoresNothingUnasked() throws Exception {
    ArchiveModel model = model("lose failover lose failover full work");

    assertThat(choice(model, model.catalog(), seenFrom(model, 2), 0, target(null, 0)))
        .contains("as in a drill", "--timeline 3");
  }

  @Test
  void laterPromotionDoesNotMakeTheDrillReal() throws Exception {
    // The other site fails over to timeline 4, and this site then takes over with 5.
    ArchiveModel model = model("full work failover lose lose failover:3 full work failover:4");
    model.live("failover");
    model.live("full");
    GivenUp givenUp = seenFrom(model, 5);

    assertThat(choice(model, model.catalog(), givenUp, 5, target(7, 0))).doesNotStartWith("backup");
    assertThat(choice(model, model.catalog(), givenUp, 5, target(1, 0))).startsWith("backup 0");
    assertThat(givenUp.backups(model.catalog())).containsExactly("6");
  }

  @Test
  void targetBeforeADisasterKeepsTheCommitsThatTheOtherSiteLacked() throws Exception {
    ArchiveModel model = model("full work full work failover:1 lose");
    GivenUp givenUp = seenFrom(model, 2);

    assertThat(choice(model, model.catalog(), givenUp, 0, target(3, 0))).isEqualTo("backup 2 on 1");
    assertThat(choice(model, model.catalog(), givenUp, 0, target(null, 0)))
        .isEqualTo("backup 2 on 1");
    assertThat(givenUp.backups(model.catalog())).containsExactly("2");
  }

  private static Catalog annotated(ArchiveModel model, String... labels) {
    Catalog plain = model.catalog();
    Map<String, Map<String, String>> annotations = new HashMap<>();
    List.of(labels).forEach(label -> annotations.put(label, GivenUp.BOTH_WRITE));
    return new Catalog(plain.databases(), plain.backups(), plain.ends(), annotations);
  }

  @Test
  void newMachinesAskUnlessALaterBackupShowsThatThePromotionHasWon() throws Exception {
    ArchiveModel model = model(DRILL);
    assertThat(choice(model, annotated(model, "5"), GivenUp.UNKNOWN, 0, target(null, 0)))
        .contains("as in a drill");
    assertThat(choice(model, annotated(model, "5"), GivenUp.UNKNOWN, 0, target(1, 0)))
        .startsWith("backup 0");
    assertThat(choice(model, annotated(model, "5"), seenFrom(model, 3), 3, target(null, 0)))
        .isEqualTo("backup 5 on 3");

    model.live("diff");
    assertThat(choice(model, annotated(model, "5"), GivenUp.UNKNOWN, 0, target(6, 0)))
        .isEqualTo("backup 5 on 3");
  }

  @Test
  void backupThatWasGivenUpDoesNotCountAndExpiresWithThoseBeforeIt() {
    NavigableMap<String, Instant> ends = new TreeMap<>();
    Retention two = new Retention(Map.of("full", "2"), true);
    Instant now = ArchiveModel.time(9, 0);
    StringBuilder expired = new StringBuilder();
    for (String label : List.of("1F", "2F", "3F", "4F", "5F")) {
      ends.put(label, ArchiveModel.time(ends.size(), 0));
      BackupSeries series =
          new BackupSeries(ends, Set.of(), Set.of()).notCounting(Set.of("2F", "3F"));
      expired.append(two.allowingFor(series, now).expired(series, now));
    }

    assertThat(expired).hasToString("[][][][][1F, 2F, 3F]");
  }

  @Test
  void forcedPromotionIsOnProbationWhileThereIsAnEarlierBackupToProtect() throws Exception {
    ArchiveModel model = model(DRILL);
    GivenUp inDrill = seenFrom(model, 3);
    Instant soon = ArchiveModel.time(6, 0);
    Instant late = soon.plus(GivenUp.PROBATION).plus(Duration.ofHours(1));

    assertThat(inDrill.onProbation(model.catalog(), false, soon)).containsExactly("5");
    assertThat(inDrill.onProbation(model.catalog(), false, late)).isEmpty();
    assertThat(inDrill.onProbation(model.catalog(), true, late)).containsExactly("5");

    ArchiveModel fresh = model("lose failover lose failover full full");
    assertThat(seenFrom(fresh, 3).onProbation(fresh.catalog(), true, soon)).isEmpty();
    ArchiveModel production = model("full full");
    assertThat(seenFrom(production, 1).onProbation(production.catalog(), false, soon)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    // the side, demoted on, role, hour, points there
    "first,  0, WRITING,   1, false",
    "second, 0, WRITING,   1, true",
    "first,  1, WRITING,   3, true",
    "first,  1, WRITING,   6, false",
    "first,  3, FOLLOWING, 9, true"
  })
  void refusalPointsToTheOtherSiteIfThisOneMayHaveFollowedThen(
      String side, long demotedOn, SiteState.Role role, int hour, boolean points) {
    Site site =
        new Site(
            new SiteState(role, 5),
            1,
            SiteBackupsTest.site(side, 1).pairing(),
            null,
            0,
            demotedOn,
            true);
    Catalog catalog = model(side.equals("first") ? DRILL : "lose failover lose full").catalog();

    String text =
        SiteBackups.pointingToOtherSite(
                new OperationException("no"), site, catalog, target(hour, 0))
            .text();

    assertThat(text.contains("other site's repository")).isEqualTo(points);
  }
}
