package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.SiteFixture.FOLLOWING;
import static org.rale.pg.rules.SiteFixture.FORCED;
import static org.rale.pg.rules.SiteFixture.WRITING;
import static org.rale.pg.rules.SiteFixture.X;
import static org.rale.pg.rules.SiteFixture.standby;
import static org.rale.pg.rules.SiteFixture.writable;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.AgentStatus;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.sites.SiteSwitch;

/** When a server of a writing site may take the lock (P-20). */
final class ColdBootTest {
  private static final Address LOCAL = new Address("db1", 5432);
  private static final String SUPERSEDED = "SITE_SUPERSEDED";
  private static final String UNCONFIRMED = "SITE_UNCONFIRMED";
  private static final String ELECTS = "the election may begin";
  private static final String WARM = "site-warm=version=1 servers=pg2/i";

  private static String elect(SiteFixture f) {
    var _ = f.publish();
    return f.decide(seen -> {
      if (f.sites().mayElect(seen)) {
        f.parts().out.info(ELECTS);
      }
    });
  }

  private static void seePrimary(SiteFixture f) {
    f.sites().ask(f.seen());
    f.sites().observe(f.seen());
  }

  private static void silence(SiteFixture f) {
    f.reply(new SiteReply.Silence(X, "timeout"));
    f.reply(new SiteReply.Silence(new Address("y", 5432), "timeout"));
  }

  @TestFactory
  Stream<DynamicTest> onlyARecentPrimaryMakesAnElectionAFailover() {
    return new Guarded(
            ELECTS,
            f -> {
              f.site(WRITING);
              f.other("role=writing number=5");
              f.put("primary=pg1 i 3");
              f.member("pg1", "state=primary");
              f.server = standby(LOCAL, true);
            },
            f -> {
              seePrimary(f);
              f.fresh = true;
              f.site(WRITING + " serial=2");
              String outcome = elect(f);
              return outcome + (f.sites().staysOut(f.seen()) ? SUPERSEDED : " stays in");
            })
        .but(" stays in", "it has streamed", f -> {})
        .evenIf("it has been the primary", SiteFixture::serve)
        .but(SUPERSEDED, "it has not streamed", f -> f.server = standby(LOCAL, false))
        .but(SUPERSEDED, "the store's primary may be outdated", f -> f.fresh = false)
        .but(SUPERSEDED, "its site had no leader", f -> f.site(FORCED))
        .but(SUPERSEDED, "it was promoted by hand", f -> f.server = writable())
        .unless("it is not marked", f -> f.publish(AgentReport.State.REPLICA, "disk full"))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> bootedServerIsElectedWithoutAnAnswerOnlyIfTheSiteCannotHaveBeenReplaced() {
    return new Guarded(
            UNCONFIRMED,
            f -> {
              f.site(WRITING);
              f.other("role=following number=3");
            },
            f -> {
              silence(f);
              return elect(f);
            })
        .but(ELECTS, "it is warm", f -> f.put(WARM))
        .evenIf("it was warm before its boot", f -> f.put(WARM + "0"))
        .evenIf("the key is of a later release", f -> f.put(WARM.replace("=1", "=2")))
        .but(ELECTS, "the pairing has ended", f -> f.site("role=unpaired number=4"))
        .but(ELECTS, "the other site was left behind", f -> f.other("role=writing number=3"))
        .evenIf("both sites were told to write", f -> split(f, "number=4 both-write=1"))
        .but(
            ELECTS,
            "they were told so before the last promotion",
            f -> split(f, "number=2 both-write=1"))
        .but(
            ELECTS,
            "a forced promotion has split the sites",
            f -> split(f, "number=4 both-write=0"))
        .evenIf("the other site has the first number", f -> f.other("role=following number=0"))
        .evenIf("its servers are unknown", f -> f.put("other-site=role=following number=3"))
        .but(ELECTS, "it has never followed", f -> f.put("other-site=role=following number=0"))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> lastPrimaryReclaimsItsLockOnlyIfItCouldBeElected() {
    return new Guarded(
            "reclaiming",
            f -> {
              f.site(WRITING);
              f.put("primary=pg2 i 3");
              f.role = Data.Role.PRIMARY;
            },
            f -> {
              silence(f);
              var _ = f.publish();
              return f.decide(f.parts().contest::reclaim);
            })
        .but("writes primary=null", "the site is superseded", f -> f.other("role=writing number=5"))
        .unless("the site is unconfirmed", f -> f.other("role=following number=3"))
        .tests();
  }

  private static void split(SiteFixture f, String fields) {
    f.other("role=writing number=3");
    f.put("site-split=version=1 " + fields);
  }

  private static void boot(SiteFixture f) {
    f.site(WRITING);
    f.other("role=following number=3");
    silence(f);
  }

  private static void seeAPrimaryLongAgo(SiteFixture f) {
    f.put("primary=pg1 i 3");
    f.member("pg1", "state=primary");
    f.server = standby(LOCAL, true);
    seePrimary(f);
    f.put("primary");
    f.now += 60_000;
    silence(f);
  }

  @TestFactory
  Stream<DynamicTest> bootedServerNeedsTheWordOfAReadyServerOrOfAll() {
    String follows = "role=following";
    return new Guarded(UNCONFIRMED, ColdBootTest::boot, ColdBootTest::elect)
        .but(ELECTS, "a ready server answers", f -> f.answer("x", follows + " ready=1"))
        .evenIf("one without its store answers", f -> f.answer("x", follows + " servers=x/x:5432"))
        .but(ELECTS, "it has seen a primary since it booted", ColdBootTest::seeAPrimaryLongAgo)
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> errorHoldsBackAWarmServerOnlyIfItHasDiedAsThePrimary() {
    SiteReply error = new SiteReply.ErrorReply(X, false, "too many clients");
    return new Guarded(
            UNCONFIRMED,
            f -> {
              f.put(WARM);
              boot(f);
              f.reply(error);
              f.crashed = true;
            },
            ColdBootTest::elect)
        .but(ELECTS, "the other site is silent", ColdBootTest::silence)
        .but(ELECTS, "it has not crashed", f -> f.crashed = false)
        .but(
            ELECTS,
            "its agent has outlived the primary",
            f -> {
              seeAPrimaryLongAgo(f);
              f.reply(error);
            })
        .tests();
  }

  @Test
  void siteThatHasNeverBeenFollowedWaitsOnlyForItsQuestions() {
    SiteFixture f = new SiteFixture();
    f.site("role=writing number=1");
    f.put("other-site=role=following number=0");
    assertThat(elect(f)).contains(ELECTS);

    f.put(WARM);
    f.other("role=following number=2");
    assertThat(elect(f)).doesNotContain(ELECTS);
    f.now += SiteReply.TIMEOUT_MS;
    assertThat(elect(f)).contains(ELECTS);
  }

  @TestFactory
  Stream<DynamicTest> warmServerVouchesForTheOthersOnlyWhileItsSiteWrites() {
    return new Guarded(
            "writes site-warm=version=1 servers=pg1/j,pg2/i",
            f -> {
              f.site(WRITING);
              f.put(WARM);
              f.member("pg1", "id=j");
              f.member("pg2", "id=i");
              f.member("pg3", "state=replica");
            },
            f -> f.decide(f.sites()::record))
        .but("pg2/i\n", "another has no instance", f -> {})
        .evenIf("an entry is damaged", f -> f.put(WARM + ",pg1"))
        .but("if site-warm ", "another may vouch too", f -> {})
        .unless("the site follows", f -> f.site(FOLLOWING))
        .unless("the store was restored", f -> f.put("restored=1"))
        .unless("it has just written another key", f -> f.answer("x", "number=5"))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> confirmationIsNeedlessBesideAPrimaryUnlessAServerWaitsForIt() {
    AgentStatus waiting =
        SiteFixture.status("any", Problem.of(ProblemCode.SITE_UNCONFIRMED, "waiting"));
    return new Guarded(
            "Unchanged",
            f -> {
              f.site(WRITING);
              f.put("primary=pg1 i 3");
              f.member("pg1", "state=primary");
            },
            f -> new SiteSwitch(f.seen().cluster(), List.of()).confirm())
        .but("Change[", "a server waits", f -> f.member("pg2", "state=replica", waiting))
        .tests();
  }
}
