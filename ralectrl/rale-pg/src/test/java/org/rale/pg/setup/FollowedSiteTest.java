package org.rale.pg.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.pg.admin.SiteStates.TOKEN;
import static org.rale.pg.admin.SiteStates.following;
import static org.rale.pg.admin.SiteStates.site;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.SetupClaim;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.SiteUnion;
import org.rale.agentkeys.States;
import org.rale.agentkeys.Update;
import org.rale.client.output.Failure;
import org.rale.pg.admin.SiteStates;
import org.rale.pg.admin.SiteToken;
import org.rale.request.NodeInfo;

final class FollowedSiteTest {
  private static final Founder NOBODY = new Founder("", false, false, 0);
  private static final SetupClaim CLAIM = new SetupClaim("pg2", true, true);
  private static final FollowedSite FOLLOWED = new FollowedSite(TOKEN, TOKEN.issuer());
  private static final String FORMER_PAIRING = site("following", 2).replace("=p1", "=p0");

  private static void assertRefused(ClusterState state, String reason) {
    assertThatThrownBy(() -> FollowedSite.check(TOKEN, state, NOBODY, "pg2"))
        .hasMessageContaining(reason);
  }

  private static ClusterState after(ClusterState state) throws Failure {
    FollowedSite.check(TOKEN, state, NOBODY, "pg2");
    return States.after(FOLLOWED.update(state, CLAIM));
  }

  @Test
  void firstServerMakesTheClusterFollowAndLaterOnesChangeNothing() throws Failure {
    ClusterState first = after(ClusterState.EMPTY);

    assertThat(first.site().state()).isEqualTo(new SiteState(SiteState.Role.FOLLOWING, 2));
    assertThat(first.site().pairing()).isEqualTo(TOKEN.pairing().opposite());
    assertThat(first.system()).isEqualTo("71");
    assertThat(SetupClaim.parse(first.get(SetupClaim.PATH).value())).isEqualTo(CLAIM);
    assertThat(FOLLOWED.update(following(), CLAIM)).isEqualTo(Update.NONE);
  }

  private static FollowedSite offering(Map<String, String> settings) {
    return new FollowedSite(
        new SiteToken(
            TOKEN.pairing(),
            "5ecre7",
            TOKEN.issuer(),
            "71",
            15,
            TOKEN.follower(),
            true,
            settings,
            true),
        TOKEN.issuer());
  }

  @Test
  void onlyASiteWithoutAConfigurationOfItsOwnIsUnitedUnasked() throws Failure {
    FollowedSite offer = offering(Map.of());
    ClusterState united = following(FORMER_PAIRING, "united=version=1 pairing=p0");

    assertThat(SiteUnion.exists(States.after(offer.update(ClusterState.EMPTY, CLAIM)))).isTrue();
    assertThat(SiteUnion.exists(States.after(offer.update(united, CLAIM)))).isTrue();
    assertThat(SiteUnion.exists(after(ClusterState.EMPTY))).as("a token of 0.8").isFalse();
    assertThat(offer.update(following(), CLAIM)).isEqualTo(Update.NONE);
    assertThat(SiteUnion.exists(States.after(offer.update(following(FORMER_PAIRING), CLAIM))))
        .isFalse();
  }

  @Test
  void toleranceForPausesIsTakenOver(@TempDir Path home) throws Failure {
    NodeInfo raled = new NodeInfo(2, "pg2", "10.0.0.2", 7400, 7401, "follower", true, 1, false);
    DraftSettings draft =
        new DraftSettings(home.resolve("pg.conf"), Map.of(), Map.of(), raled, Account.SELF);
    Map<String, String> settings = Map.of("ttl", "30", "pause_tolerance", "5s");

    assertThat(offering(settings).handDown(draft).warnings()).isEmpty();
    assertThat(draft.settings().ofCluster().values()).containsAllEntriesOf(settings);
  }

  @Test
  void tokenWithAnotherSaltChangesOnlyThat() throws Failure {
    ClusterState rotated = after(following(site("following", 6).replace("=s1", "=s0")));

    assertThat(rotated.site().pairing().salt()).isEqualTo("s1");
    assertThat(rotated.site().state().number()).isEqualTo(6);
  }

  @Test
  void rebuiltSiteBeginsAboveWhatTheOtherHasSeenSinceTheToken() {
    FollowedSite later =
        new FollowedSite(TOKEN, TOKEN.issuer().raisedTo(new SiteState(SiteState.Role.WRITING, 7)));

    assertThat(States.after(later.update(ClusterState.EMPTY, CLAIM)).site().state().number())
        .isEqualTo(8);
  }

  @Test
  void siteThatStillFollowsARemovedPairingIsPairedAgain() throws Failure {
    assertThat(after(following(FORMER_PAIRING)).site().pairing().id()).isEqualTo("p1");
    assertRefused(following(FORMER_PAIRING, "system=72"), "database of its own");
    assertRefused(following(FORMER_PAIRING, "timeline=4"), "database of its own");
  }

  @Test
  void storeThatIsInUseIsRefused() {
    assertRefused(following(site("writing", 1)), "has made the token");
    assertRefused(following(site("writing", 4)), "does not follow");
    assertRefused(following(site("unpaired", 4)), "database of its own");
    assertRefused(following("site", "other-site"), "database of its own");
    assertRefused(following("restored=1"), "restored");
    assertThatThrownBy(() ->
            FollowedSite.check(
                TOKEN, ClusterState.EMPTY, new Founder("pg1", true, false, 3), "pg2"))
        .hasMessageContaining("pg1 has begun to make a database");
  }

  @Test
  void failureSaysWhyThereIsNoPrimary() {
    assertThat(FollowedSite.noPrimary(SiteStates.silence(true)).sentence())
        .contains("rejects", "far1:5432: why", "rale-pg site add");
    assertThat(FollowedSite.noPrimary(SiteStates.silence(false)).sentence())
        .contains("no server", "far1:5432: why");
    assertThat(FollowedSite.noPrimary(List.of(SiteStates.answer("following", 3, 0))).sentence())
        .contains("no primary");
  }

  @Test
  void lastPrimaryIsReleasedAsAStandbyIfTheOtherSiteIsToWrite() {
    assertThat(Release.yieldsToOtherSite(following("last=pg2"))).isTrue();
    assertThat(Release.yieldsToOtherSite(SiteStates.stayingOut())).isTrue();
    assertThat(Release.yieldsToOtherSite(States.healthy())).isFalse();
  }

  @Test
  void serverBeginsToFollowOnlyWithoutADatabaseAndWithTls(@TempDir Path home) throws Failure {
    NodeInfo raled = new NodeInfo(2, "pg2", "10.0.0.2", 7400, 7401, "follower", true, 1, false);
    DraftSettings draft =
        new DraftSettings(home.resolve("pg.conf"), Map.of(), Map.of(), raled, Account.SELF);
    LocalDatabases some = new LocalDatabases(null, List.of(), 15);
    LocalDatabases none = new LocalDatabases(null, List.of(), Installation.NEWEST);

    assertThatThrownBy(() -> FOLLOWED.requireFit(draft, List.of(), some, true, false))
        .hasMessageContaining("may name the other site's archive");
    assertThatThrownBy(() -> FOLLOWED.requireFit(draft, List.of(), none, false, false))
        .hasMessageContaining("needs TLS");
    assertThatThrownBy(() -> FOLLOWED.requireFit(draft, List.of(), none, true, true))
        .hasMessageContaining("needs TLS");
  }
}
