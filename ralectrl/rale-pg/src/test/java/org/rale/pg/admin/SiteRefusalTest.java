package org.rale.pg.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.pg.admin.SiteStates.REMOTE;
import static org.rale.pg.admin.SiteStates.agent;
import static org.rale.pg.admin.SiteStates.following;
import static org.rale.pg.admin.SiteStates.other;
import static org.rale.pg.admin.SiteStates.site;
import static org.rale.pg.admin.SiteStates.stayingOut;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.States;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Update;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.pg.rules.sites.SecondOpinion;
import org.rale.pg.rules.sites.SiteSwitch;

/** When the commands refuse or keep waiting because of the two sites. */
final class SiteRefusalTest {
  private static final String FIRST = agent("pg1", 1, "streaming");
  private static final String SECOND = agent("pg2", 1, "streaming");

  @Test
  void failoverMakesNoSecondPrimary() {
    assertThatThrownBy(() -> ForcedFailover.plan(following(), "pg2"))
        .hasMessageContaining("follows the other site");
    assertThatThrownBy(() -> ForcedFailover.plan(stayingOut(), "pg2"))
        .hasMessageContaining("promoted after this one");
    assertThatThrownBy(
            () -> ForcedFailover.plan(following(site("writing", 4) + " required-tl=0"), "pg2"))
        .hasMessageContaining("still choosing");
  }

  @Test
  void failoverStillEndsTheRestoreOfTheStore() throws Failure {
    assertThat(ForcedFailover.plan(following("restored=1"), "pg2").consequences())
        .anyMatch(line -> line.contains("only ends the wait"));
  }

  @Test
  void pairingEndsOnlyWhereAPrimaryRuns() throws Failure {
    assertThatThrownBy(() -> SitePairingChange.requireWriting(following(), "Go there."))
        .isInstanceOfSatisfying(Failure.class, e -> assertThat(e.hint()).isEqualTo("Go there."));
    assertThatThrownBy(() -> SitePairingChange.requireWriting(stayingOut(), ""))
        .hasMessageContaining("promoted after this one");
    SitePairingChange.requireWriting(States.healthy(site("writing", 1), other("writing", 4)), "");
  }

  @ParameterizedTest
  @CsvSource({
    "'', ssl=off, pg2 has no TLS",
    "'', ssl=on max_wal_senders=3, max_wal_senders = 3 leaves no room",
    "'', ssl=on max_replication_slots=3, max_replication_slots = 3 leaves no room",
    "server/pg3=conn=db3:5432, ssl=on, pg3 is not running"
  })
  void unfitClusterIsNotPaired(String change, String settings, String reason) {
    assertThatThrownBy(() -> check(change, settings)).hasMessageContaining(reason);
  }

  @Test
  void roomForOnlySomeServersIsAWarning() throws Failure {
    assertThat(check("", "ssl=on")).isEmpty();
    assertThat(check("", "ssl=on max_wal_senders=4"))
        .singleElement()
        .asString()
        .contains("config set max_wal_senders=6");
  }

  private static List<String> check(String change, String settings) throws Failure {
    return SitePairingChange.check(
        States.healthy(FIRST, SECOND, change),
        Map.of("pg1", Map.of("ssl", "on"), "pg2", Text.fields(settings)));
  }

  @Test
  void demotionIsCompleteWhenThePrimaryHasStoppedAndEveryAgentHasTheMark() {
    assertThat(SiteRoleChange.awaitedByDemotion(following("primary=pg2 i 3"))).contains("to stop");
    assertThat(SiteRoleChange.awaitedByDemotion(following(site("following", 6))))
        .contains("pg2 to record");
    assertThat(SiteRoleChange.awaitedByDemotion(following())).isNull();
  }

  @Test
  void primaryThatADemotionIsStoppingDoesNotCompleteAPromotion() {
    String promoted = site("writing", 5);
    String marked = agent("pg1", 5, "streaming");

    assertThat(SiteRoleChange.awaitedByPromotion(States.healthy(promoted, FIRST))).isNotNull();
    assertThat(
            SiteRoleChange.awaitedByPromotion(States.healthy(promoted + " required-tl=0", marked)))
        .isNotNull();
    assertThat(SiteRoleChange.awaitedByPromotion(States.healthy(promoted, marked))).isNull();
  }

  @Test
  void waitIsShortenedOnlyIfNoAgentReachesTheServer() {
    String lost = agent("pg2", 2, "unreachable");

    assertThat(SecondOpinion.lostServers(following(lost))).containsExactly(REMOTE);
    assertThat(SecondOpinion.lostServers(following(agent("pg2", 2, "rejecting")))).isEmpty();
    assertThat(SecondOpinion.lostServers(following(lost, States.PRIMARY, FIRST))).isEmpty();
    assertThat(SecondOpinion.lostServers(following("node/pg2"))).isEmpty();
  }

  @Test
  void primaryThatOnlyAnAgentReachesStillNeedsTheConsentToBothWriting() throws Exception {
    var change = new SiteSwitch.Change(Update.NONE, SiteSwitch.Risk.COMMITS_LOST);
    ClusterState lost = following(agent("pg2", 2, "unreachable"));
    Deadline over = Deadline.in(Duration.ZERO);

    assertThat(SiteRoleChange.withAgentsView(change, cutOff(following()), () -> following(), over))
        .isEqualTo(new SiteSwitch.Change(Update.NONE, SiteSwitch.Risk.BOTH_WRITE));
    assertThat(SiteRoleChange.withAgentsView(change, cutOff(lost), () -> lost, over))
        .isEqualTo(change);
  }

  @Test
  void errorThatOnlyAnAgentGetsNeedsThatConsentToo() throws Exception {
    var change = new SiteSwitch.Change(Update.NONE, SiteSwitch.Risk.COMMITS_LOST);
    ClusterState full = following(agent("pg2", 2, "failing"));
    Deadline over = Deadline.in(Duration.ZERO);
    SiteSwitch answered = new SiteSwitch(full, List.of(SiteStates.answer("following", 3, 0)));

    assertThat(SiteRoleChange.withAgentsView(change, cutOff(full), () -> full, over))
        .isEqualTo(new SiteSwitch.Change(Update.NONE, SiteSwitch.Risk.MAY_BOTH_WRITE));
    assertThat(SiteRoleChange.withAgentsView(change, answered, () -> full, over)).isEqualTo(change);
  }

  private static SiteSwitch cutOff(ClusterState state) {
    return new SiteSwitch(state, SiteStates.silence(false));
  }

  @Test
  void agentsGetTimeToNoticeADisaster() throws Exception {
    var change = new SiteSwitch.Change(Update.NONE, SiteSwitch.Risk.COMMITS_LOST);
    var states = List.of(following(), following(agent("pg2", 2, "unreachable"))).iterator();

    assertThat(
            SiteRoleChange.withAgentsView(
                change, cutOff(following()), states::next, Deadline.in(Duration.ofHours(1))))
        .isEqualTo(change);
  }

  @Test
  void followingServerIsClonedFromTheOtherSitesPrimary() {
    ClusterState state = following();

    assertThat(Reinit.source(state)).isEqualTo(REMOTE);
    assertThat(Reinit.sourceName(state)).isEqualTo("the other site's pg1");
    assertThat(Reinit.source(following(agent("pg2", 2, "waiting")))).isNull();
  }
}
