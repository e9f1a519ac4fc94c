package org.rale.pg.rules.sites;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.SiteFixture.FOLLOWING;
import static org.rale.pg.rules.SiteFixture.WRITING;
import static org.rale.pg.rules.SiteFixture.X;
import static org.rale.pg.rules.SiteFixture.answerOf;
import static org.rale.pg.rules.SiteFixture.status;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentSiteView;
import org.rale.agentkeys.AgentSiteView.Condition;
import org.rale.agentkeys.AgentSiteView.Remote;
import org.rale.agentkeys.AgentStatus;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.Guarded;
import org.rale.pg.rules.SiteFixture;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.sites.SiteSwitch.Change;
import org.rale.pg.rules.sites.SiteSwitch.Refusal;
import org.rale.pg.rules.sites.SiteSwitch.Risk;

/** What the commands of the sites conclude from the replies, and from the agents' reports. */
final class SiteVerdictsTest {
  private static final String CHANGE = "Change[";
  private static final String FOLLOWS = "role=following";

  private final SiteFixture f = new SiteFixture();

  private static SiteSwitch command(SiteFixture f, String replies) {
    return new SiteSwitch(f.seen().cluster(), replies(replies));
  }

  /** Parses entries such as "x silent; y ready=1". A server follows unless its fields differ. */
  private static List<SiteReply> replies(String entries) {
    List<SiteReply> replies = new ArrayList<>();
    for (String entry : entries.isEmpty() ? new String[0] : entries.split("; ", -1)) {
      String node = entry.split(" ", 2)[0];
      String rest = entry.substring(node.length());
      Address address = new Address(node, 5432);
      replies.add(
          switch (rest) {
            case " silent" -> new SiteReply.Silence(address, "timeout");
            case " full" -> new SiteReply.ErrorReply(address, false, "too many clients");
            case " rejects" -> new SiteReply.ErrorReply(address, true, "wrong password");
            case " agentless" ->
                new SiteReply.Answer(
                    address, SiteFixture.report(node, FOLLOWS), false, 0, 0, 0, 600_000, false);
            default -> answerOf(node, FOLLOWS + rest, false);
          });
    }
    return replies;
  }

  /** Lets an agent report the conditions of x and y. */
  private static void hears(SiteFixture f, String agent, Condition x, Condition y) {
    List<Remote> remote =
        List.of(new Remote("x", x, Position.ZERO, "why"), new Remote("y", y, Position.ZERO, "why"));
    long marked = f.seen().cluster().site().state().number();
    AgentSiteView view = new AgentSiteView(marked, remote, 0, Position.ZERO, false, false);
    f.member(agent, "state=replica", status("any", null, view));
  }

  @ParameterizedTest
  @CsvSource({
    "x ready=1; y silent,                 true",
    "x; y,                                true",
    "x; y silent,                         false",
    "x,                                   false",
    "x servers=x/x:5432,                  true",
    "x servers=x/x:5432; y silent,        false",
    "x servers=; y servers=,              false",
    "x; y agentless,                      false",
    "x; y number=1,                       false",
    "x ready=1 number=1; y silent,        false",
    "x ready=1 role=writing; y silent,    false",
    "'',                                  false"
  })
  void p20StateIsConfirmedByAServerWithItsStoreOrByAllServers(String heard, boolean confirmed) {
    SiteState state = new SiteState(SiteState.Role.FOLLOWING, 3);

    assertThat(new SiteReplies(replies(heard)).confirm(state)).isEqualTo(confirmed);
  }

  @Test
  void onlyARefusedLoginIsARejection() {
    assertThat(new SiteReplies(replies("x rejects; y full; z silent")).rejections())
        .extracting(SiteReply::address)
        .containsExactly(X);
  }

  @ParameterizedTest
  @CsvSource({
    "COMMITS_LOST,   x silent, PRIMARY,     BOTH_WRITE",
    "COMMITS_LOST,   x,        PRIMARY,     BOTH_WRITE",
    "MAY_BOTH_WRITE, x full,   PRIMARY,     BOTH_WRITE",
    "BOTH_WRITE,     x silent, PRIMARY,",
    "BOTH_WRITE,     x silent, FAILING,",
    "COMMITS_LOST,   x silent, FAILING,     MAY_BOTH_WRITE",
    "COMMITS_LOST,   x silent, REJECTING,   MAY_BOTH_WRITE",
    "COMMITS_LOST,   x,        FAILING,",
    "COMMITS_LOST,   x full,   FAILING,",
    "COMMITS_LOST,   x silent, STREAMING,",
    "COMMITS_LOST,   x silent, DRILL,",
    "COMMITS_LOST,   x silent, UNREACHABLE,"
  })
  void whatOneAgentSeesRaisesTheRiskOfAForcedPromotion(
      Risk own, String heard, Condition seen, Risk raised) {
    SiteSwitch basis = command(f, heard);
    Update update = Update.NONE.put(Key.SITE, "next");
    hears(f, "pg2", Condition.UNREACHABLE, seen);

    assertThat(SecondOpinion.on(new Change(update, own), basis, f.seen().cluster()))
        .isEqualTo(Optional.ofNullable(raised).map(risk -> new Change(update, risk)));
  }

  @Test
  void secondOpinionTurnsNoRefusalIntoAChange() {
    hears(f, "pg2", Condition.PRIMARY, Condition.FAILING);

    assertThat(SecondOpinion.on(new Refusal(false, "", ""), command(f, ""), f.seen().cluster()))
        .isEmpty();
  }

  @Test
  void serverIsLostOnlyIfEveryAgentMissesThatVeryServer() {
    hears(f, "pg1", Condition.UNREACHABLE, Condition.UNREACHABLE);
    hears(f, "pg2", Condition.UNREACHABLE, Condition.STREAMING);

    assertThat(SecondOpinion.lostServers(f.seen().cluster())).containsExactly(X);
  }

  @ParameterizedTest
  @CsvSource({
    "NONE, false",
    "COMMITS_SET_ASIDE, false",
    "PRIMARY_GIVEN_UP, false",
    "COMMITS_LOST, false",
    "MAY_BOTH_WRITE, true",
    "BOTH_WRITE, true"
  })
  void onlyASecondPrimaryNeedsTheOptionBothWrite(Risk risk, boolean needs) {
    assertThat(risk.needsBothWrite()).isEqualTo(needs);
  }

  @ParameterizedTest
  @CsvSource({
    "x; y,                          pg1; pg2,          Change[",
    "x; y,                          pg1; pg2 drill=1,  'true, message=pg2 has the data of a drill'",
    "x; y drill=1,                  pg1; pg2,          'other site, y has the data of a drill'",
    "x; y,                          pg1; pg2 role=writing, pg2 does not follow yet",
    "x; y,                          pg2,               pg1 does not answer",
    "x; y system=8,                 pg1; pg2,          pg1 lacks WAL",
    "x; y full,                     pg1; pg2,          y replies with an error (y:5432: too many",
    "x; y silent; z full,           pg1; pg2,          y does not answer (y:5432: timeout",
    "x servers=x/x:5432; y,         pg1; pg2,          Change[",
    "x servers=; y servers=,        pg1; pg2,          no server of the other site answers"
  })
  void p18PlannedPromotionNeedsEveryServerOfBothSites(String remote, String local, String verdict) {
    f.other("role=following number=3");

    assertThat(command(f, remote).promote(replies(local)).toString()).contains(verdict);
  }

  @ParameterizedTest
  @CsvSource({"2, true", "4, false"})
  void onlyTheSiteWhoseTurnItIsAdvisesToTakeTheDemotionBack(long own, boolean advises) {
    f.site("role=following number=" + own);
    f.other("role=following number=3");

    Refusal refusal = (Refusal) command(f, "x; y silent").promote(replies("pg1; pg2"));

    assertThat(refusal.hint().contains("take the demotion back")).isEqualTo(advises);
  }

  @TestFactory
  Stream<DynamicTest> forcedPromotionNeedsAServerThatHasDataAndMayLead() {
    AgentStatus reset = status("any", Problem.of(ProblemCode.WAL_RESET, "reset"));
    return new Guarded(CHANGE, f -> f.put("node/pg1"), f -> command(f, "").promoteByForce(false))
        .unless("it may not lead", f -> f.member("pg2", "lead=off"))
        .unless("it has no data", f -> f.member("pg2", "tl=0"))
        .evenIf("its WAL was reset", f -> f.member("pg2", "tl=0", reset))
        .unless("it was reset, and may not lead", f -> f.member("pg2", "tl=0 lead=off", reset))
        .but("Start a server that has the data", "no agent runs", f -> f.put("node/pg2"))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> demotionIsRetriedOnlyWhileTheObstacleMayEndByItself() {
    return new Guarded(
            "temporary=true, message=pg1 does not stream",
            f -> {
              f.site(WRITING);
              f.other("role=following number=3");
              f.put("primary=pg2 i 3");
              f.member("pg2", "state=primary");
            },
            f -> command(f, "x; y").demote(/* force= */ false))
        .but("temporary=false, message=pg1 does not", "its agent is gone", f -> f.put("node/pg1"))
        .tests();
  }

  @ParameterizedTest
  @CsvSource({"67108864, Change[", "67108865, pg1 lags in replay"})
  void demotionToleratesASecondOfReplay(long unreplayed, String verdict) {
    f.site(WRITING);
    f.other("role=following number=3");
    f.put("primary=pg2 i 3", "position=3 70000000");
    f.member("pg2", "state=primary");
    f.member("pg1", "state=replica streaming=1 replay=" + (70_000_000 - unreplayed));
    String fields = FOLLOWS + " streaming=1 ready=1 servers=x/x:5432 wal=3:70000000";
    SiteReply remote =
        new SiteReply.Answer(X, SiteFixture.report("x", fields), false, 0, 70_000_000, 0, 0, false);

    assertThat(new SiteSwitch(f.seen().cluster(), List.of(remote)).demote(false).toString())
        .contains(verdict);
  }

  @TestFactory
  Stream<DynamicTest> p24DrillBeginsOnlyOnPortsThatNoOwnServerUses() {
    return new Guarded(
            CHANGE,
            f -> f.put("site-followers=version=1 since=id/2 moving=pg1,pg2"),
            f -> command(f, "").drills().begin(1, /* force= */ true))
        .but("cannot use port 5433", "a peer has it", f -> f.member("pg1", "conn=db1:5433"))
        .evenIf("a peer has no address yet", f -> f.member("pg1", "conn="))
        .but("in maintenance", "the site is paused", f -> f.put("pause=1"))
        .tests();
  }

  @Test
  void p24DrillDoesNotBeginOnceAnAnswerShowsThatProductionWasDemoted() {
    f.put("site-followers=version=1 since=id/2 moving=pg1,pg2");

    assertThat(command(f, "x number=5").drills().begin(1, /* force= */ true).toString())
        .contains("both sites follow");
  }

  @Test
  void p24DrillDoesNotEndDuringMaintenance() {
    f.site("role=drill number=2");
    f.put("pause=1");

    assertThat(command(f, "").drills().end().toString()).contains("in maintenance");
  }

  @ParameterizedTest
  @CsvSource({"PRIMARY, true", "STREAMING, true", "WAITING, false", "FAILING, false"})
  void p24TrialAwaitsTheServersOfProductionThatWork(Condition heard, boolean awaited) {
    hears(f, "pg1", heard, Condition.UNREACHABLE);

    assertThat(DrillTrial.production(f.seen().cluster(), List.of()).contains("x"))
        .isEqualTo(awaited);
  }

  @ParameterizedTest
  @CsvSource({
    "role=writing number=3,   PRIMARY,     now join the other site's primary",
    "role=writing number=3,   WAITING,     as soon as one answers",
    "role=following number=3, WAITING,     promote here",
    "role=following number=1, WAITING,     promote at the other site",
    "role=following number=1, UNREACHABLE, promote --force there"
  })
  void demotedSiteIsToldWhoseTurnItIs(String other, Condition heard, String advice) {
    f.other(other);
    hears(f, "pg1", heard, Condition.UNREACHABLE);

    assertThat(SiteAdvice.afterDemotion(f.seen().cluster())).contains(advice);
  }

  @ParameterizedTest
  @CsvSource({
    FOLLOWING + ", MAY_BOTH_WRITE, may be its primary (x:5432: too many clients)",
    WRITING + ", BOTH_WRITE, the other site still writes"
  })
  void refusalWithoutConsentSaysWhatIsKnownOfASecondPrimary(String own, Risk risk, String reason) {
    f.site(own);

    Refusal refusal = SiteAdvice.withoutConsent(command(f, "x full"), risk);

    assertThat(refusal.message()).contains(reason);
    assertThat(refusal.hint()).contains("--both-write").doesNotContain("--drill");
  }
}
