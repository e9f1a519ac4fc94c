package org.rale.pg.rules.sites;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.SiteFixture.PRIMARY;
import static org.rale.pg.rules.SiteFixture.WRITING;
import static org.rale.pg.rules.SiteFixture.X;
import static org.rale.pg.rules.SiteFixture.answerOf;
import static org.rale.pg.rules.SiteFixture.standby;
import static org.rale.pg.rules.SiteFixture.writable;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentSiteView;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.SiteState;
import org.rale.pg.rules.Guarded;
import org.rale.pg.rules.SiteFixture;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.model.SiteReply;

/** What an agent asks of the other site, and what it makes of the answers. */
final class RemoteServersTest {
  private static final Address Y = new Address("y", 5432);
  private static final Address Z = new Address("z", 5432);

  @TestFactory
  Stream<DynamicTest> answerShowsAPrimaryOnlyIfPostgresAndItsAgentAgree() {
    return new Guarded(
            "true", f -> f.answer("x", PRIMARY), f -> f.sites().primary(f.seen()).isPresent())
        .unless("PostgreSQL is in recovery", f -> f.reply(answerOf("x", PRIMARY, false)))
        .unless("it has no lock", f -> f.answer("x", PRIMARY + " token=0"))
        .unless("it has been promoted by hand", f -> f.reply(answerOf("x", "token=9", true)))
        .unless("its site is demoted", f -> f.answer("x", PRIMARY + " role=following number=5"))
        .unless("another knows a later state", f -> f.answer("y", "role=following number=5"))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> serverIsAskedOftenOnlyWhileThisOneWaitsForItsWal() {
    return new Guarded(
            "AskSite[server=x",
            f -> f.answer("x", PRIMARY),
            f -> {
              f.now += 100;
              return f.decide(f.sites()::ask);
            })
        .unless("this one streams from it", f -> f.server = standby(X, true))
        .evenIf("the stream has ended", f -> f.server = standby(X, false))
        .evenIf("this one streams from a standby", f -> f.server = standby(Y, true))
        .unless("this site writes", f -> f.site(WRITING))
        .unless("it is silent", f -> f.reply(new SiteReply.Silence(X, "timeout")))
        .tests();
  }

  @Test
  void serverThatIsRemovedAndAddedIsNotAskedTwiceAtOnce() {
    SiteFixture f = new SiteFixture();
    Sites sites = f.sites();
    f.put("other-site=role=writing number=3 servers=y/y:5432");
    sites.ask(f.seen());
    f.other("role=writing number=3");
    assertThat(f.decide(sites::ask)).doesNotContain("AskSite");
  }

  @TestFactory
  Stream<DynamicTest> onlyOneAgentRemovesServersOfTheOtherSite() {
    return new Guarded(
            "[x].",
            f -> f.put("node/pg1"),
            f -> {
              f.answer("x", "servers=x/x:5432");
              return f.sites().other().servers().keySet() + ".";
            })
        .unless("another agent comes first", f -> f.member("pg1", "state=replica"))
        .unless("another holds the lock", f -> f.put("primary=pg1 i 3"))
        .tests();
  }

  @Test
  void anyAgentLearnsOfACallerWhileNoKnownServerAnswers() {
    SiteFixture f = new SiteFixture();
    f.sites().remote.called(Map.of("z", Z));
    f.sites().ask(f.seen());
    assertThat(f.sites().other().servers()).containsEntry("z", Z);
  }

  @TestFactory
  Stream<DynamicTest> siteWithoutAPrimaryLooksForADrillOnItsOtherPort() {
    Address moved = new Address("x", 15432);
    return new Guarded(
            "x=x:15432",
            f -> {
              f.site(WRITING);
              f.reply(new SiteReply.Silence(X, "refused"));
              f.reply(new SiteReply.Silence(Y, "refused"));
            },
            f -> {
              f.sites().ask(f.seen());
              f.reply(
                  new SiteReply.Answer(
                      moved, SiteFixture.report("x", ""), false, 0, 0, 0, 0, false));
              return f.sites().other().servers();
            })
        .unless("a server answers", f -> f.answer("y", ""))
        .unless(
            "a server replies with an error",
            f -> f.reply(new SiteReply.ErrorReply(Y, false, "full")))
        .unless("the site follows", f -> f.site("role=following number=6"))
        .unless(
            "it has a primary",
            f -> {
              f.member("pg1", "state=primary");
              f.put("primary=pg1 i 3");
            })
        .tests();
  }

  @Test
  void otherPortsAreThoseOfNoKnownServer() {
    SiteFixture f = new SiteFixture();
    f.site(WRITING);
    f.put("other-site=version=1 role=following number=3 servers=x/db1:16000,y/y:10000,z/y:55535");
    f.put("server/pg1=conn=db1:26000");
    f.sites().ask(f.seen());
    f.sites().replied(new SiteReply.Silence(new Address("db1", 16000), "refused"));
    f.sites().replied(new SiteReply.Silence(new Address("y", 10000), "refused"));
    f.sites().replied(new SiteReply.Silence(new Address("y", 55535), "refused"));
    var _ = f.decide(_ -> {});

    assertThat(f.decide(f.sites()::ask))
        .contains("db1:6000", "y:" + f.seen().policy().address().port(), "y:20000", "y:65535")
        .doesNotContain("db1:26000", "y:0]");
  }

  @TestFactory
  Stream<DynamicTest> conditionOfAServerFollowsFromItsReply() {
    return new Guarded(
            "UNREACHABLE",
            f -> f.reply(new SiteReply.Silence(X, "timeout")),
            f -> f.sites().status(f.seen(), Position.ZERO).remote().get(0).condition())
        .but("PREPARING", "its agent calls", f -> f.sites().remote.called(Map.of("x", X)))
        .but(
            "REJECTING",
            "it refuses the login",
            f -> f.reply(new SiteReply.ErrorReply(X, true, "no")))
        .but("WAITING", "it is a standby", f -> f.answer("x", ""))
        .but("STREAMING", "it streams", f -> f.answer("x", "streaming=1"))
        .but("PRIMARY", "it is writable", f -> f.answer("x", PRIMARY))
        .but("DRILL", "it holds a drill", f -> f.answer("x", "state=primary drill=1"))
        .tests();
  }

  private static String loss(SiteFixture f) {
    return f.sites().status(f.seen(), Position.ZERO).lossSeconds() + " s";
  }

  @TestFactory
  Stream<DynamicTest> followingServerMeasuresItsLossAgainstThePresentPrimary() {
    return new Guarded(
            "3 s",
            f -> {
              f.answer("x", PRIMARY + " wal=2:100,3:500");
              f.now += 3000;
            },
            RemoteServersTest::loss)
        .evenIf("a standby has no more", f -> f.answer("y", "wal=2:100,3:500"))
        .but(
            "-1 s",
            "the site has changed since",
            f -> {
              f.site("role=following number=6");
              f.sites().ask(f.seen());
            })
        .tests();
  }

  @Test
  void lagOfAFollowingServerIsMeasuredAgainstTheOtherSite() {
    SiteFixture f = new SiteFixture();
    f.put("position=3 450");
    f.answer("x", PRIMARY);
    assertThat(f.sites().primaryPosition(f.seen())).isEqualTo(new Position(3, 900));
    f.now += 10_000;
    assertThat(f.sites().isLagUnknown(f.seen())).isTrue();
    f.site(WRITING);
    f.sites().ask(f.seen());
    assertThat(f.sites().isLagUnknown(f.seen())).isFalse();
  }

  @TestFactory
  Stream<DynamicTest> primaryMeasuresTheLossAgainstTheLastAnswerWithItsDatabase() {
    return new Guarded(
            "0 s",
            f -> {
              f.site(WRITING);
              f.serve();
              f.sites().observe(f.seen());
              f.answer("x", "role=following");
            },
            RemoteServersTest::loss)
        .but("-1 s", "x has another database", f -> f.answer("x", "role=following system=8"))
        .evenIf(
            "it is quiet while the link is down",
            f -> {
              var _ = loss(f);
              f.now += 7000;
              f.sites().observe(f.seen());
            })
        .but("-1 s", "it has stopped", SiteFixture::stop)
        .but(
            "-1 s",
            "it has been a standby meanwhile",
            f -> {
              f.server = standby(null, false);
              f.sites().observe(f.seen());
              f.server = writable();
            })
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> primaryCountsAsLostAfterAMinuteWithoutAnySignOfIt() {
    SiteReply full = new SiteReply.ErrorReply(X, false, "too many clients");
    return new Guarded(
            "true",
            f -> {},
            f -> {
              f.sites().ask(f.seen());
              f.now += 60_000;
              return f.sites().status(f.seen(), Position.ZERO).primaryLost();
            })
        .unless("it answers", f -> f.answer("x", PRIMARY))
        .unless("this site writes", f -> f.site(WRITING))
        .evenIf("it is full, and sends no WAL", f -> replyBeside(f, standby(X, false), full))
        .evenIf("another is full", f -> replyBeside(f, standby(Y, true), full))
        .unless("it is full, but sends WAL", f -> replyBeside(f, standby(X, true), full))
        .tests();
  }

  private static void replyBeside(SiteFixture f, Server server, SiteReply reply) {
    f.server = server;
    f.reply(reply);
  }

  @Test
  void onlyAPrimaryShowsHowFarTheOtherSiteHasWritten() {
    SiteFixture f = new SiteFixture();
    f.answer("x", "");
    assertThat(f.sites().isLagUnknown(f.seen())).isTrue();
  }

  @Test
  void clusterWithoutAnotherSiteReportsNothingOfOne() {
    SiteFixture f = new SiteFixture();
    f.site("role=unpaired number=4");
    assertThat(f.sites().status(f.seen(), Position.ZERO)).isEqualTo(AgentSiteView.NONE);
  }

  @Test
  void reportIsOfOnePairingAndSideAndHasNoMalformedParts() {
    ServerReport report = SiteFixture.report("x", "slots=a_1,b'c servers=x/x:5432,a'b/y:5432");
    assertThat(report.slots()).containsExactly("a_1");
    assertThat(report.servers()).containsOnlyKeys("x");
    assertThat(ServerReport.parse(report.encode().replace("wal=2:", "wal=z:"))).isEmpty();
    assertThat(report.isOf(new Pairing("id", true, 2, ""))).isTrue();
    assertThat(report.isOf(new Pairing("id", false, 2, ""))).isFalse();
    assertThat(report.isOf(new Pairing("other", true, 2, ""))).isFalse();
  }

  @Test
  void errorMayComeFromAPrimaryUnlessItsSiteIsKnownToFollow() {
    SiteReply.Answer ready = answerOf("y", "ready=1", false);
    SiteReplies replies =
        new SiteReplies(List.of(ready, new SiteReply.ErrorReply(X, false, "full")));
    assertThat(replies.errorsOfPossiblePrimaries(ready.report().site())).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "FOLLOWING, FOLLOWING, true",
    "WRITING, FOLLOWING, false",
    "FOLLOWING, WRITING, false"
  })
  void onlyOneOfTwoFollowingSitesMayPromote(SiteState.Role own, SiteState.Role other, boolean may) {
    assertThat(new SiteState(own, 2).mayPromoteBeside(new SiteState(other, 3))).isEqualTo(may);
  }

  @Test
  void adviceQuotesNoStoredErrorOnceTheOtherSiteAnswers() {
    SiteFixture f = new SiteFixture();
    f.reply(new SiteReply.ErrorReply(X, false, "too many clients"));
    AgentSiteView status = f.sites().status(f.seen(), Position.ZERO);
    f.member("pg2", "state=replica", SiteFixture.status("any", null, status));
    ClusterState cluster = f.seen().cluster();
    assertThat(SiteAdvice.errors(new SiteSwitch(cluster, List.of()))).contains("too many clients");
    assertThat(SiteAdvice.errors(new SiteSwitch(cluster, List.of(answerOf("x", "", false)))))
        .isEmpty();
  }

  @Test
  void absenceWithoutAnyReplyHasNoReasons() {
    assertThat(new SiteReplies(List.of()).absence()).endsWith("answers");
  }

  @Test
  void primaryOfTheOtherSiteSaysNothingAboutTheLossOfThisOne() {
    SiteFixture f = new SiteFixture();
    f.site(WRITING);
    f.serve();
    f.answer("x", PRIMARY);
    assertThat(loss(f)).isEqualTo("-1 s");
  }

  @Test
  void onlyOneAgentAddsServersWhileAnyAnswers() {
    SiteFixture f = new SiteFixture();
    f.answer("x", "servers=x/x:5432,z/z:5432");
    assertThat(f.sites().other().servers()).containsOnlyKeys("x", "y");
  }

  @Test
  void pollDoesNotEraseWhatAFollowingServerKnowsOfItsLoss() {
    SiteFixture f = new SiteFixture();
    f.answer("x", PRIMARY + " wal=2:100,3:500");
    f.sites().observe(f.seen());
    assertThat(loss(f)).isEqualTo("0 s");
  }
}
