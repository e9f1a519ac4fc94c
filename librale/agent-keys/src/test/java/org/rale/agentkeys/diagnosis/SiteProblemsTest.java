package org.rale.agentkeys.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.agentkeys.AgentSiteView.Condition.PRIMARY;
import static org.rale.agentkeys.AgentSiteView.Condition.STREAMING;
import static org.rale.agentkeys.AgentSiteView.Condition.UNKNOWN;
import static org.rale.agentkeys.AgentSiteView.Condition.UNREACHABLE;
import static org.rale.agentkeys.AgentSiteView.Condition.WAITING;
import static org.rale.agentkeys.SiteStates.follows;
import static org.rale.agentkeys.SiteStates.report;
import static org.rale.agentkeys.SiteStates.view;
import static org.rale.agentkeys.SiteStates.writes;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.AgentSiteView;
import org.rale.agentkeys.AgentSiteView.Condition;
import org.rale.agentkeys.Cause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Severity;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.SiteStates;
import org.rale.agentkeys.States;
import org.rale.agentkeys.StoreNodes;

class SiteProblemsTest {
  private static final AgentSiteView FOLLOWING = view(2, 1, PRIMARY, STREAMING);

  private static ClusterState following(AgentSiteView view, String... changes) {
    return SiteStates.of(follows(2), writes(1), view, changes);
  }

  private static ClusterState writing(AgentSiteView view, String... changes) {
    return SiteStates.of(writes(1), follows(2), view, changes);
  }

  private static List<Problem> problems(ClusterState state) {
    return Diagnosis.of(state).problems();
  }

  private static Problem only(ClusterState state, ProblemCode code, Severity severity) {
    assertThat(problems(state)).map(Problem::code).containsExactly(code);
    assertThat(problems(state).get(0).severity()).isEqualTo(severity);
    return problems(state).get(0);
  }

  private static String remedies(ClusterState state) {
    return Causes.of(state, problems(state), StoreNodes.UNKNOWN).stream()
        .map(Cause::remedyText)
        .collect(Collectors.joining(" "));
  }

  @Test
  void healthySitesHaveNoProblem() {
    assertThat(problems(following(FOLLOWING))).isEmpty();
    assertThat(problems(writing(view(1, 59, STREAMING, UNREACHABLE)))).isEmpty();
    assertThat(problems(writing(view(1, -1, UNKNOWN, UNKNOWN)))).isEmpty();
    assertThat(Diagnosis.of(States.healthy()).site()).isEqualTo(SiteSummary.NONE);
  }

  @Test
  void standbysAreJudgedAgainstTheRemotePrimary() {
    ClusterState state =
        following(
            FOLLOWING,
            States.STANDBY.replace("streaming=1", "streaming=0").replace("lag=0", "lag=12"),
            "last=pg3",
            "server/pg3=conn=db3:5432");

    assertThat(problems(state))
        .map(Problem::code)
        .containsExactly(
            ProblemCode.STANDBY_NOT_STREAMING,
            ProblemCode.STANDBY_LAGGING,
            ProblemCode.SERVER_MISSING);
    assertThat(remedies(state)).contains("rale-pg forget --node pg3").doesNotContain("failover");
    assertThat(ServerSummary.of(state.member("pg2"), state).lagBytes()).isEqualTo(1024);
  }

  @Test
  void laterReportOfAnotherServerDoesNotAddToTheLagOfAStandbyThatStreams() {
    Position later = new Position(2, 90_000_000);
    AgentSiteView ahead =
        new AgentSiteView(
            2,
            List.of(new AgentSiteView.Remote("dr1", PRIMARY, later, "")),
            1,
            Position.ZERO,
            false,
            false);
    ClusterState streams = following(FOLLOWING, report("pg1", ahead, null));
    assertThat(ServerSummary.of(streams.member("pg2"), streams).lagBytes()).isEqualTo(1024);

    ClusterState cutOff =
        following(
            FOLLOWING,
            report("pg1", ahead, null),
            States.STANDBY.replace("streaming=1", "streaming=0"));
    assertThat(ServerSummary.of(cutOff.member("pg2"), cutOff).lagBytes()).isEqualTo(39_669_000);
  }

  @Test
  void theBestServerWithTheCurrentDatabaseDecidesTheLoss() {
    AgentSiteView behind = view(2, 40, PRIMARY, STREAMING);
    Problem replaced = Problem.of(ProblemCode.SITE_DATABASE_REPLACED, "restored");

    assertThat(SiteSummary.of(following(behind, report("pg2", FOLLOWING, null))).lossSeconds())
        .isEqualTo(1);
    assertThat(SiteSummary.of(following(behind, report("pg2", FOLLOWING, replaced))).lossSeconds())
        .isEqualTo(40);
    assertThat(
            SiteSummary.of(
                    following(behind, report("pg2", FOLLOWING, null), "node/pg2=state=clone"))
                .lossSeconds())
        .isEqualTo(40);
    assertThat(SiteSummary.of(following(view(2, 40, UNREACHABLE, UNREACHABLE))).loss())
        .contains("up to 40 s");
  }

  @Test
  void theLossIsUnknownWithoutCurrentWitness() {
    assertThat(
            List.of(
                writing(view(1, 0, STREAMING, STREAMING), "primary"),
                following(view(1, 0, PRIMARY, STREAMING)),
                SiteStates.of(follows(2), follows(3), view(2, 0, WAITING, WAITING)),
                SiteStates.of(writes(1), writes(4), view(1, 0, PRIMARY, STREAMING))))
        .allSatisfy(state -> assertThat(SiteSummary.of(state).loss()).endsWith("unknown"));
  }

  @ParameterizedTest
  @CsvSource({
    "UNREACHABLE, UNREACHABLE, 5, no server of the other site answers (dr1: a reason; dr2: a"
        + " reason)",
    "STREAMING, REJECTING, 0, rejects the login of rale_site (dr2: a reason)",
    "STREAMING, STREAMING, 60, would lose about 1 min 0 s of commits",
    "WAITING, UNREACHABLE, 1, as just after a failover",
    "FAILING, UNREACHABLE, -1, replies with an error (dr1: a reason)",
    "PREPARING, UNREACHABLE, -1, does not follow yet"
  })
  void theWritingSiteSaysWhyTheOtherDoesNotFollow(
      Condition dr1, Condition dr2, long loss, String words) {
    Problem problem =
        only(writing(view(1, loss, dr1, dr2)), ProblemCode.SITE_NOT_FOLLOWING, Severity.WARNING);

    assertThat(problem.message()).contains(words);
    assertThat(problem.hint()).contains("add site_not_following to accepted_warnings");
  }

  @Test
  void siteThatIsNotSetUpIsWarnedOfUnlessThatIsAccepted() {
    String empty = "other-site=" + new OtherSite(follows(0), Map.of()).encode();
    String accepting =
        "detail/node/pg1="
            + States.details(
                Inventory.NONE.withSettings(
                    Map.of(Inventory.ACCEPTED_WARNINGS, "site_not_following")));

    assertThat(
            only(
                    writing(AgentSiteView.NONE, empty),
                    ProblemCode.SITE_NOT_FOLLOWING,
                    Severity.WARNING)
                .hint())
        .contains("setup --follow");
    assertThat(problems(writing(AgentSiteView.NONE, empty, accepting))).isEmpty();
  }

  @Test
  void failoverAtTheWritingSiteDoesNotBlameTheOther() {
    assertThat(problems(writing(view(1, -1, WAITING, WAITING), "primary", "node/pg1")))
        .map(Problem::code)
        .containsExactly(ProblemCode.NO_PRIMARY);
  }

  @ParameterizedTest
  @CsvSource({
    "UNREACHABLE, UNREACHABLE, no server of the other site answers",
    "UNREACHABLE, WAITING, as during a failover (dr1: a reason)",
    "FAILING, STREAMING, replies with an error (dr1: a reason)",
    "REJECTING, REJECTING, rejects the login",
    "UNKNOWN, UNKNOWN, has had an answer"
  })
  void theFollowingSiteSaysOnceThatItHasNoPrimary(Condition dr1, Condition dr2, String words) {
    AgentSiteView view = view(2, 9, dr1, dr2);
    ClusterState state =
        following(
            view,
            report("pg2", view, Problem.of(ProblemCode.PRIMARY_UNREACHABLE, "none")),
            States.STANDBY.replace("streaming=1", "streaming=0"));

    assertThat(only(state, ProblemCode.PRIMARY_UNREACHABLE, Severity.WARNING).message())
        .contains(words);
    assertThat(remedies(state)).doesNotContain("--force", "rale-pg failover");
  }

  @Test
  void primaryThatIsLostForAMinuteIsCriticalUnlessAnotherServerHasHadIt() {
    AgentSiteView silent = view(2, 70, UNREACHABLE, UNREACHABLE);
    AgentSiteView lost = new AgentSiteView(2, silent.remote(), 70, Position.ZERO, true, false);
    String recent = report("pg2", view(2, 3, UNREACHABLE, WAITING), null);

    only(following(lost), ProblemCode.PRIMARY_UNREACHABLE, Severity.CRITICAL);
    only(following(silent), ProblemCode.PRIMARY_UNREACHABLE, Severity.WARNING);
    only(following(lost, recent), ProblemCode.PRIMARY_UNREACHABLE, Severity.WARNING);
  }

  @Test
  void siteThatHasBootedSaysOnceHowToDecide() {
    AgentSiteView view = view(1, -1, UNREACHABLE, Condition.FAILING);
    ClusterState state =
        writing(
            view,
            "primary",
            States.STANDBY.replace("pg2", "pg1").replace("db2", "db1"),
            report("pg1", view, Problem.of(ProblemCode.SITE_UNCONFIRMED, "waits")),
            report("pg2", view, Problem.of(ProblemCode.NOT_SYNCHRONOUS, "no", "rale-pg failover")));

    assertThat(only(state, ProblemCode.SITE_UNCONFIRMED, Severity.CRITICAL).message())
        .contains("dr1: a reason; dr2: a reason");
    assertThat(remedies(state)).contains("rale-pg site confirm").doesNotContain("failover");
  }

  @Test
  void gapInTheArchiveCountsOnlyOnThePrimary() {
    Problem gap = Problem.of(ProblemCode.ARCHIVE_GAP, "no backup");
    AgentSiteView view = view(1, 0, STREAMING, STREAMING);

    assertThat(problems(following(FOLLOWING, report("pg1", FOLLOWING, gap)))).isEmpty();
    assertThat(problems(writing(view, report("pg1", view, gap), report("pg2", view, gap))))
        .containsExactly(gap.about("pg1"));
  }

  @Test
  void oneServerThatIsCutOffHasItsOwnProblem() {
    ClusterState state =
        following(
            FOLLOWING,
            report(
                "pg2",
                view(2, 9, UNREACHABLE, STREAMING),
                Problem.of(ProblemCode.PRIMARY_UNREACHABLE, "the other site has no primary")));

    assertThat(only(state, ProblemCode.PRIMARY_UNREACHABLE, Severity.WARNING).summary())
        .isEqualTo("pg2: cannot connect to the other site's primary at far1:5432: a reason");
  }

  @Test
  void bothSitesNameTheSamePlaceForThePromotion() {
    ClusterState next = SiteStates.of(follows(2), follows(3), view(2, 0, WAITING, WAITING));
    ClusterState demoted = SiteStates.of(follows(3), follows(2), view(3, 0, WAITING, WAITING));

    assertThat(only(next, ProblemCode.SITES_BOTH_FOLLOW, Severity.CRITICAL).hint())
        .isEqualTo("run rale-pg site promote here");
    assertThat(only(demoted, ProblemCode.SITES_BOTH_FOLLOW, Severity.CRITICAL).hint())
        .startsWith("run rale-pg site promote at the other site; only if that site has failed");
  }

  @Test
  void twoPrimariesAreCriticalAtBothSites() {
    assertThat(
            List.of(
                SiteStates.of(writes(1), writes(4), view(1, 0, PRIMARY, STREAMING)),
                SiteStates.of(writes(1), writes(4), view(1, 0, UNREACHABLE, UNREACHABLE)),
                SiteStates.of(writes(4), writes(1), view(4, 0, PRIMARY, STREAMING))))
        .allSatisfy(state ->
            assertThat(only(state, ProblemCode.SITES_BOTH_WRITE, Severity.CRITICAL).hint())
                .contains("rale-pg site demote"));
  }

  @Test
  void anAnswerFromBeforeThePromotionShowsNoSecondPrimary() {
    assertThat(
            problems(
                SiteStates.of(
                    writes(4),
                    follows(3),
                    view(4, 0, STREAMING, STREAMING),
                    report("pg2", FOLLOWING, null))))
        .isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"UNREACHABLE", "WAITING", "STREAMING"})
  void theLaterSiteOnlyWarnsWhileTheEarlierHasNoPrimary(Condition condition) {
    ClusterState state = SiteStates.of(writes(4), writes(1), view(4, -1, condition, condition));

    assertThat(only(state, ProblemCode.SITE_NOT_FOLLOWING, Severity.WARNING).message())
        .contains("has not been demoted");
  }

  @ParameterizedTest
  @CsvSource({"SITE_SUPERSEDED", "NOT_SYNCHRONOUS", "MISSING_WAL"})
  void siteThatStaysOutIsCriticalAndIsNotAdvisedToFailOver(ProblemCode reported) {
    AgentSiteView view = view(1, -1, PRIMARY, STREAMING);
    ClusterState state =
        SiteStates.of(
            writes(1),
            writes(4),
            view,
            "primary",
            "node/pg1",
            "last=pg1",
            "server/pg1=conn=db1:5432",
            report("pg2", view, Problem.of(reported, "waits", "run rale-pg failover")));

    assertThat(problems(state))
        .map(Problem::code)
        .containsExactly(ProblemCode.SITE_SUPERSEDED, ProblemCode.SERVER_MISSING);
    assertThat(Diagnosis.of(state).isCritical()).isTrue();
    assertThat(remedies(state))
        .contains("site demote here", "site demote there")
        .doesNotContain("failover", "--force");
  }

  @Test
  void promotedSiteIsNotAdvisedToFailOverWhileItChooses() {
    Site choosing = new Site(writes(4), 2, Pairing.NONE, new Position(2, 9), 0, 0, false);
    ClusterState state =
        following(
            FOLLOWING,
            "site=" + choosing.encode(),
            "other-site=" + new OtherSite(follows(3), Map.of()).encode(),
            "node/pg1",
            "last=pg1",
            "server/pg1=conn=db1:5432",
            report(
                "pg2",
                AgentSiteView.NONE,
                Problem.of(ProblemCode.MISSING_WAL, "lacks WAL", "start a server")));

    assertThat(problems(state).get(0).code()).isEqualTo(ProblemCode.NO_PRIMARY);
    assertThat(remedies(state)).doesNotContain("failover");
  }
}
