package org.rale.pg.rules.sites;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.SiteFixture.FOLLOWING;
import static org.rale.pg.rules.SiteFixture.WRITING;
import static org.rale.pg.rules.SiteFixture.answerOf;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.SiteSplit;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.SiteState.Role;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.SiteFixture;
import org.rale.pg.rules.model.SiteReply;

/** What the store has after each command of the sites. */
final class SiteWritesTest {
  private static final String DRILL = "role=drill number=2 drills-from=4";

  private final SiteFixture f = new SiteFixture();

  private ClusterState cluster() {
    return f.seen().cluster();
  }

  private SiteSwitch command(SiteReply... replies) {
    return new SiteSwitch(cluster(), List.of(replies));
  }

  private ClusterState apply(SiteSwitch.Verdict verdict) {
    assertThat(verdict).isInstanceOf(SiteSwitch.Change.class);
    return apply(((SiteSwitch.Change) verdict).update());
  }

  private ClusterState apply(Update update) {
    for (Update.Change each : update.changes()) {
      f.put(each.path() + (each.value() == null ? "" : "=" + each.value()));
    }
    return cluster();
  }

  @ParameterizedTest
  @CsvSource({"false, 5", "true, 0"})
  void p20ForcedPromotionReplacesTheOtherSiteUnlessBothAreToWrite(boolean both, long replaces) {
    ClusterState after = apply(command(answerOf("x", "number=5", false)).promoteByForce(both));

    assertThat(after.site().state()).isEqualTo(new SiteState(Role.WRITING, 6));
    assertThat(after.site().replaces()).isEqualTo(replaces);
    assertThat(SiteSplit.of(after).bothWrite()).isEqualTo(both);
  }

  @Test
  void forcedPromotionOfASupersededSiteKeepsSinceWhenItDiverges() {
    f.site(WRITING);
    f.other("role=writing number=5");
    f.put("site-split=version=1 number=4 since=77");

    assertThat(SiteSplit.of(apply(command().promoteByForce(false))).sinceMs()).isEqualTo(77);
  }

  @Test
  void p24TakeoverDuringADrillChoosesItsPrimaryAgain() {
    f.site(DRILL);

    assertThat(apply(command().promoteByForce(false)).site().isTakingOver()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"promote", "force", "confirm"})
  void p20PromotionAndConfirmationVouchForTheRunningServers(String verb) {
    f.site(verb.equals("confirm") ? WRITING : FOLLOWING);
    f.other("role=following number=3");
    f.member("pg1", "state=replica id=j");
    f.member("pg2", "state=replica id=i");
    String follows = "role=following";
    SiteSwitch command = command(answerOf("x", follows, false), answerOf("y", follows, false));
    List<SiteReply> local =
        List.of(answerOf("pg1", FOLLOWING, false), answerOf("pg2", FOLLOWING, false));

    ClusterState after =
        apply(
            switch (verb) {
              case "promote" -> command.promote(local);
              case "force" -> command.promoteByForce(false);
              default -> command.confirm();
            });

    assertThat(WarmServers.of(after).instances()).isEqualTo(Map.of("pg1", "j", "pg2", "i"));
    assertThat(after.site().state()).isEqualTo(new SiteState(Role.WRITING, 4));
  }

  @Test
  void p20OnlyKnownServersAreWarmAndOneThatIsAwayKeepsItsEntry() {
    f.put("site-warm=version=1 servers=forgotten/a,pg1/j,pg2/before", "node/pg1");
    f.member("pg2", "id=i");
    f.member("pg3", "id=k");
    f.put("server/pg3");

    assertThat(apply(WarmServers.admit(Update.NONE, cluster())).get(Key.SITE_WARM).value())
        .isEqualTo("version=1 servers=pg1/j,pg2/i");
  }

  @ParameterizedTest
  @CsvSource({"6, 3, 6", "4, 7, 7"})
  void p07DemotionAbandonsEveryTimelineSoFar(long timeline, long before, long abandoned) {
    f.site(WRITING);
    f.put("timeline=" + timeline, "abandoned=" + before);

    ClusterState after = apply(command().demote(/* force= */ true));

    assertThat(after.get(Key.ABANDONED).number()).isEqualTo(abandoned);
    assertThat(after.site().demotedOn()).isEqualTo(timeline);
    assertThat(after.site().followed()).as("it has had a primary since it followed").isFalse();
  }

  @Test
  void p24DrillKeepsTheNumberAndBeginsAboveEveryTimelineSoFar() {
    apply(SiteFollowers.adding("pg1", cluster()));
    apply(SiteFollowers.adding("pg2", cluster()));
    f.put("timeline=7");

    Site site = apply(command().drills().begin(9, /* force= */ true)).site();

    assertThat(site.state()).isEqualTo(new SiteState(Role.DRILL, 2));
    assertThat(site.drillsFrom()).isEqualTo(8);
    assertThat(site.drillShift()).isEqualTo(9);
    assertThat(site.required()).isEqualTo(Position.ZERO);
  }

  @Test
  void p24FollowerIsAddedOnceAndWithoutOverwritingAnother() {
    apply(SiteFollowers.adding("pg2", cluster()));
    Update again = SiteFollowers.adding("pg2", cluster());

    assertThat(again.conditions()).containsExactly(new Update.Condition("site-followers", 7));
    assertThat(SiteFollowers.of(apply(again)).names()).containsExactly("pg2");
  }

  @ParameterizedTest
  @CsvSource({"1, pg1, true", "2, pg1, false", "1, forgotten, false"})
  void p24FollowerCountsOnlyIfItsServerAndTheFormatAreKnown(int version, String node, boolean has) {
    f.put("site-followers=version=%d since=id/2 moving=%s".formatted(version, node));

    assertThat(SiteFollowers.of(cluster()).has(node)).isEqualTo(has);
  }

  @Test
  void p24TrialEndsWithItsCommandAndDisplacesNeitherAnotherNorAPromotion() {
    Update update = DrillTrial.beginning(cluster(), 9, 55);

    assertThat(update.changes()).extracting(Update.Change::lease).containsExactly(55L);
    assertThat(update.conditions())
        .containsExactly(new Update.Condition("site", 7), new Update.Condition("drill-trial", 0));
    assertThat(DrillTrial.portShift(apply(update))).isEqualTo(9);
  }

  @Test
  void p17FirstSiteWritesWithAnOddNumberAboveThoseOfItsEarlierPairing() {
    f.site("role=unpaired number=4");

    ClusterState after = apply(SitePairing.begin(cluster(), "new", "salt"));

    assertThat(after.site().state()).isEqualTo(new SiteState(Role.WRITING, 5));
    assertThat(after.site().pairing()).isEqualTo(new Pairing("new", true, 3, "salt"));
    assertThat(after.otherSite())
        .isEqualTo(new OtherSite(new SiteState(Role.FOLLOWING, 0), Map.of()));
  }

  @Test
  void p17RebuiltSiteFollowsAboveItsEarlierNumberAndPromisesNoServer() {
    f.put("site", "other-site", "system", "timeline", "sync");
    Pairing pairing = new Pairing("id", false, 5, "salt");
    OtherSite other = new OtherSite(new SiteState(Role.WRITING, 9), Map.of("x", SiteFixture.X));

    ClusterState after =
        apply(SitePairing.follow(cluster(), pairing, other, new SiteState(Role.WRITING, 6), "8"));

    assertThat(after.site().state()).isEqualTo(new SiteState(Role.FOLLOWING, 8));
    assertThat(after.site().pairing()).isEqualTo(pairing);
    assertThat(after.otherSite()).isEqualTo(other);
    assertThat(after.system()).isEqualTo("8");
    assertThat(after.get(Key.TIMELINE).number()).isEqualTo(5);
    assertThat(after.syncAllows("pg2")).isFalse();
  }

  @Test
  void newPasswordChangesNothingElseButOutranksTheMarks() {
    ClusterState before = cluster();

    ClusterState after = apply(SitePairing.changeSalt(before, "pepper"));

    assertThat(after.site().pairing()).isEqualTo(new Pairing("id", false, 2, "pepper"));
    assertThat(after.site().state()).isEqualTo(before.site().state());
    assertThat(after.site().isNewerThan(before.site())).isTrue();
    assertThat(after.otherSite()).isEqualTo(before.otherSite());
  }

  @Test
  void p17EndOfAPairingOutranksBothSitesAndForgetsTheOther() {
    f.site(WRITING);
    f.other("role=following number=7");

    ClusterState after = apply(SitePairing.end(cluster()));

    assertThat(after.site().state()).isEqualTo(new SiteState(Role.UNPAIRED, 8));
    assertThat(after.otherSite()).isEqualTo(OtherSite.NONE);
  }
}
