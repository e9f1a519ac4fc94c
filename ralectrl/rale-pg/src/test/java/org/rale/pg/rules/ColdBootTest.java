package org.rale.pg.rules;

import static org.rale.pg.rules.SiteFixture.FORCED;
import static org.rale.pg.rules.SiteFixture.WRITING;
import static org.rale.pg.rules.SiteFixture.X;
import static org.rale.pg.rules.SiteFixture.standby;
import static org.rale.pg.rules.SiteFixture.writable;

import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.rale.postgres.Address;
import org.rale.postgres.Member;

/** When a server of a writing site may take the lock (P-20). */
final class ColdBootTest {
  private static final Address LOCAL = new Address("db1", 5432);
  private static final String SUPERSEDED = "SITE_SUPERSEDED";
  private static final String UNCONFIRMED = "SITE_UNCONFIRMED";
  private static final String ELECTS = "elects";
  private static final String WARM = "site-warm=version=1 servers=pg2/i";

  private static String elect(SiteFixture f) {
    var unused = f.publish();
    return f.decide(
        seen -> {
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
        .unless("it is not marked", f -> f.publish(Member.State.REPLICA, "disk full"))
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
              var unused = f.publish();
              return f.decide(f.parts().contest::reclaim);
            })
        .but("writes primary=null", "the site is superseded", f -> f.other("role=writing number=5"))
        .unless("the site is unconfirmed", f -> f.other("role=following number=3"))
        .tests();
  }
}
