package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Site;

/** The guards of P-20 that the simulator does not reach. */
class TakeoverTest {
  private static final String TAKEOVER = SiteFixture.PRIMARY + " number=5 replaces=4";

  private final SiteFixture f = new SiteFixture();

  @BeforeEach
  void write() {
    f.site(SiteFixture.WRITING);
    f.member("pg1", "state=replica release=0.10.0");
    f.member("pg2", "state=primary release=0.10.0");
  }

  private boolean stops() {
    f.sites().ask(f.seen());
    return f.sites().stopsPrimary(f.seen());
  }

  @Test
  void p20MemoryAloneStopsNoPrimary() {
    f.answer("x", TAKEOVER);
    assertThat(stops()).isTrue();
    f.now += 10_000;
    assertThat(stops()).isFalse();
    assertThat(f.sites().isReplaced()).isTrue();
  }

  @Test
  void p20PrimaryOfADemotedSiteStopsNoPrimary() {
    f.answer("x", TAKEOVER);
    f.answer("y", "role=following number=7");
    assertThat(stops()).isFalse();
    assertThat(f.sites().isReplaced()).isFalse();
  }

  @Test
  void p20PromotionByTheFormerReleaseStopsNoPrimary() {
    f.answer("x", SiteFixture.PRIMARY + " number=5");
    assertThat(stops()).isFalse();
  }

  @Test
  void p20SiteWithAnAgentOfTheFormerReleaseKeepsItsPrimary() {
    f.member("pg1", "state=replica release=0.9.0");
    f.answer("x", TAKEOVER);
    assertThat(stops()).isFalse();
  }

  @Test
  void theKeysKeepTheirVersion() {
    Site site = Site.parse(SiteFixture.siteText(SiteFixture.WRITING + " replaces=3"));
    assertThat(site.opened().encode()).startsWith("version=1 ").contains(" replaces=3");
    assertThat(site.demoted(site.state(), 1).encode()).doesNotContain("replaces");
    String other = "version=1 role=writing number=5 servers=x/x:5432 replaces=4";
    assertThat(OtherSite.parse(other).encode()).isEqualTo(other);
  }
}
