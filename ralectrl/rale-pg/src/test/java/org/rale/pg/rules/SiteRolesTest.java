package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.SiteFixture.FOLLOWING;
import static org.rale.pg.rules.SiteFixture.FORCED;
import static org.rale.pg.rules.SiteFixture.PRIMARY;
import static org.rale.pg.rules.SiteFixture.WRITING;
import static org.rale.pg.rules.SiteFixture.siteText;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.history.PromotionHistory;
import org.rale.pg.rules.lock.LockUpdates;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.sync.StandbyProgress;

/** What the roles of any cluster do differently at one of two sites. */
final class SiteRolesTest {
  private static final String UNPAIRED = "role=unpaired number=4";
  private static final String DRILL = "role=drill number=2 drills-from=3";

  private static Server.Primary primary() {
    Server.Vitals vitals = new Server.Vitals(0, 0, 0, 0, 0, null, 0);
    return new Server.Primary(vitals, 3, "", "", List.of(), 0, false, false, Set.of(), Set.of());
  }

  /** Lets an administrator choose this server after a restore, and returns what it then does. */
  private static String endRestore(SiteFixture f) {
    Restoring role = new Restoring(f.parts());
    role.observe(f.seen());
    f.now += 600_000;
    return f.decide(role::step);
  }

  private static void restore(SiteFixture f, String site) {
    f.site(site);
    f.put("restored=database", "last=pg2");
    for (String node : List.of("pg1", "pg2")) {
      f.member(node, "state=replica revoked=7 lsn=400");
    }
  }

  @TestFactory
  Stream<DynamicTest> onlyAWritingSiteRecordsARestoreOfItsDatabase() {
    return new Guarded("restored-on=4", f -> restore(f, WRITING), SiteRolesTest::endRestore)
        .unless("only the store was restored", f -> f.put("restored=backup"))
        .unless("the site follows", f -> f.site(FOLLOWING))
        .but("writes timeline=3", "the site follows", f -> f.site(FOLLOWING))
        .tests();
  }

  @Test
  void electionBeginsAgainAfterARestoreOfTheStore() {
    SiteFixture f = new SiteFixture();
    restore(f, FORCED);
    f.put("restored=backup");
    assertThat(endRestore(f)).contains("writes site=" + siteText(FORCED) + "\n");
  }

  @Test
  void agentCorrectsAnOutdatedStoreBeforeItActsOnIt() {
    SiteFixture f = new SiteFixture();
    f.site(FOLLOWING + " number=6");
    f.mark = SiteMark.of(f.seen().cluster());
    f.site(WRITING);
    f.put("sync=pg1 pg2");
    Roles roles = new Roles(f.parts());
    assertThat(f.decide(seen -> roles.decide(seen, false)))
        .containsPattern("writes site=.*role=following number=6");
  }

  @TestFactory
  Stream<DynamicTest> serverOfASiteWithoutAPrimaryReportsItsOwnTimeline() {
    return new Guarded(
            " tl=3 ",
            f -> f.put("node/pg2", "position=2 100"),
            f -> f.decide(seen -> new Publisher(f.parts()).step(seen, "any", 7, List.of())))
        .unless("the site has had a primary since", f -> f.site(WRITING))
        .tests();
  }

  @ParameterizedTest
  @CsvSource({WRITING + ", true", DRILL + ", false"})
  void primaryOfADrillRunsNoHook(String site, boolean announced) {
    SiteFixture f = new SiteFixture();
    f.site(site);
    var _ = f.sites().drill.starting(f.seen());
    Leader leader = lead(f);
    assertThat(f.decide(leader::step).contains("Promoted[")).isEqualTo(announced);
    assertThat(leader.isServing(f.seen())).isTrue();
  }

  /** Returns the role of an agent that has the lock, and finds its server promoted. */
  private static Leader lead(SiteFixture f) {
    f.put("primary=pg2 i 0", "sync=pg2");
    f.server = primary();
    f.parts().lock.read(f.seen());
    f.parts().lock.arm();
    return new Leader(f.parts(), f.seen());
  }

  @Test
  void commitsKeepFlowingDuringTheCheckpointOfADemotion() {
    SiteFixture f = new SiteFixture();
    f.site(WRITING);
    Leader leader = lead(f);
    var _ = f.decide(leader::step);
    f.site(FOLLOWING + " number=6");
    FollowingSite role = new FollowingSite(f.parts(), f.seen(), leader);
    assertThat(f.decide(role::step)).contains("Checkpoint[");
    assertThat(f.decide(role::step)).contains("writes sync=");
  }

  @Test
  void demotionTakesNoCheckpointOnAServerThatHasNotServed() {
    SiteFixture f = new SiteFixture();
    f.site(FOLLOWING + " number=6");
    Leader leader = lead(f);
    assertThat(f.decide(new FollowingSite(f.parts(), f.seen(), leader)::step))
        .doesNotContain("Checkpoint[");
  }

  @Test
  void promotionOfASiteNamesNoFormerPrimary() {
    SiteFixture f = new SiteFixture();
    f.site(WRITING);
    ChangeCause cause = new ChangeCause(ChangeCause.Code.SITE_PROMOTED, "the site was promoted");
    f.put("last=pg1", "position=3 400", "sync=pg1 -", "reason=" + cause.encode(7));
    PromotionHistory history = f.parts().history;
    history.observe(f.seen(), false);
    history.promoting(f.seen(), 3);
    f.put("primary=pg2 i 0");
    history.serving(f.seen());
    String outcome =
        f.decide(seen ->
            history.record(
                seen, new StandbyProgress(f.parts().out, f.parts().disk, f.parts().witnesses)));
    assertThat(outcome).contains("code=site_promoted").doesNotContain("pg1");
  }

  @ParameterizedTest
  @CsvSource({WRITING + ", true", UNPAIRED + ", false"})
  void anotherDatabaseChangesTheSiteOnlyInAPair(String site, boolean changed) {
    SiteFixture f = new SiteFixture();
    f.site(site);
    Update adopted = LockUpdates.replaceDatabase(f.seen().cluster(), "8");
    Cutover cutover =
        new Cutover(
            "id",
            Cutover.Kind.RESTORE,
            Cutover.Phase.CONVERTING,
            "pg2",
            "7",
            "",
            false,
            Cutover.Method.BESIDE,
            "",
            null);
    Update restored =
        LockUpdates.commitCutover(
            f.seen(), cutover, new Job.Result.Converted("7", new Position(4, 600)), 1000);
    for (Update update : List.of(adopted, restored)) {
      assertThat(update.changes().stream().anyMatch(each -> each.path().equals(Key.SITE.path())))
          .isEqualTo(changed);
    }
  }

  @Test
  void serverThatIsTakingAnotherDatabaseDoesNotPlanThatAgain() {
    SiteFixture f = new SiteFixture();
    f.answer("x", PRIMARY + " system=8");
    var _ = f.publish();
    f.run(SiteFixture.cloneBy(Job.Clone.Method.BESIDE));
    assertThat(f.decide(new FollowingSite(f.parts(), f.seen(), null)::step))
        .doesNotContain("a clone is needed");
  }

  @Test
  void missingKeyIsNoFollowingSite() {
    assertThat(OtherSite.parse("")).isEqualTo(OtherSite.NONE);
  }
}
