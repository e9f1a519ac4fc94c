package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.SiteFixture.FOLLOWING;
import static org.rale.pg.rules.SiteFixture.WRITING;
import static org.rale.pg.rules.SiteFixture.siteText;
import static org.rale.pg.rules.SiteFixture.standby;
import static org.rale.pg.rules.SiteFixture.writable;

import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.States;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.lock.LockUpdates;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.sites.SitePairing;

/** The rules by which {@code Sites} keeps the keys, the mark and the answers in agreement. */
final class SiteMarkTest {
  private static SiteMark mark(String site, String other) {
    return new SiteMark(
        Site.parse(siteText(site)), OtherSite.parse(other + " servers=x/x:5432,y/y:5432"));
  }

  private static String record(SiteFixture f) {
    f.sites().ask(f.seen());
    return f.decide(f.sites()::record);
  }

  @TestFactory
  Stream<DynamicTest> serverSaysThatItFollowsOnlyWhenItCanWriteNothingMore() {
    return new Guarded(
            "FOLLOWING",
            f -> f.mark = mark("role=writing number=0", "role=following number=1"),
            f -> Objects.requireNonNull(f.publish()).mark().site().state())
        .unless("PostgreSQL is writable", f -> f.server = writable())
        .unless(
            "a promotion may be under way",
            f -> {
              f.serve();
              f.server = standby(null, false);
            })
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> newerMarkOverrulesOnlyAStoreThatMayHaveForgottenIt() {
    SiteMark foreign = mark("role=following number=6 pairing=other", "role=writing number=5");
    return new Guarded(
            "number=6",
            f -> f.mark = mark("role=following number=6 serial=0", "role=writing number=3"),
            f -> f.sites().site().encode())
        .unless("it is of another pairing", f -> f.mark = foreign)
        .unless("it is of the other side", f -> f.site(FOLLOWING + " side=first"))
        .evenIf(
            "it is of another pairing than a restored store",
            f -> {
              f.mark = foreign;
              f.put("restored=1");
            })
        .tests();
  }

  @Test
  void numberOfAnotherPairingIsNotMerged() {
    SiteMark old = mark(FOLLOWING + " pairing=old", "role=writing number=9");
    SiteMark next = mark("role=following number=4", "role=writing number=1");
    assertThat(old.merge(next)).isEqualTo(next);
  }

  @TestFactory
  Stream<DynamicTest> storeIsBehindIfTheMarkKnowsOfALaterSwitch() {
    return new Guarded(
            "false",
            f -> f.mark = mark(FOLLOWING, "role=writing number=5"),
            f -> f.sites().isStoreBehind(f.seen()))
        .unless("the store was restored", f -> f.put("restored=1"))
        .unless("this site has changed", f -> f.mark = mark(WRITING, "role=writing number=3"))
        .tests();
  }

  @TestFactory
  Stream<DynamicTest> onlyANewNumberIsRecordedAtOnceAfterAnotherWrite() {
    Consumer<SiteFixture> hasJustWritten =
        f -> {
          f.answer("x", "number=5");
          assertThat(record(f)).contains("writes other-site", "if other-site ");
        };
    return new Guarded("writes other-site", hasJustWritten, SiteMarkTest::record)
        .unless(
            "only a server is new",
            f -> {
              f.other("role=writing number=5");
              f.put("node/pg1");
              f.answer("x", "number=5 servers=x/x:5432,z/z:5432");
            })
        .unless(
            "nothing is new",
            f -> {
              f.other("role=writing number=5");
              f.now += 1000;
            })
        .tests();
  }

  @Test
  void stateThatOnlyTheMarkHasIsWrittenUntilTheStoreHasIt() {
    SiteFixture f = new SiteFixture();
    f.mark = mark(WRITING, "role=writing number=3");
    f.put("restored=1");
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(record(f))
          .contains("writes site=", "writes restored=")
          .doesNotContain("writes other-site");
    }
    f.site(WRITING);
    f.answer("x", "number=5");
    assertThat(record(f)).contains("writes other-site").doesNotContain("writes restored");
    f.other("role=writing number=5");
    f.now += 1000;
    assertThat(record(f)).isEmpty();
  }

  @Test
  void standbyAcknowledgesNothingWhileItsMarkSaysThatItsSiteFollows() {
    SiteFixture f = new SiteFixture();
    assertThat(f.publish()).isNotNull();
    f.site(WRITING);
    f.put("primary=pg1 i 3");
    f.member("pg1", "state=primary");
    Follower follower = new Follower(f.parts(), f.seen());
    assertThat(f.decide(follower::step)).doesNotContain("Follow[");
    assertThat(f.publish()).isNotNull();
    assertThat(f.decide(follower::step)).contains("Follow[");
  }

  @Test
  void changeOfThePairingIsVoidIfWhatItHasReadHasChanged() {
    ClusterState state = new SiteFixture().seen().cluster();
    SiteFixture writing = new SiteFixture();
    writing.site(WRITING);
    Pairing pairing = state.site().pairing();
    requires(SitePairing.begin(state, "id", "salt"), Key.TIMELINE, Key.RESTORED);
    requires(
        SitePairing.follow(state, pairing, state.otherSite(), SiteState.NONE, "7"),
        Key.PRIMARY,
        Key.SYSTEM,
        Key.TIMELINE,
        Key.RESTORED);
    requires(SitePairing.changeSalt(state, "salt"), Key.RESTORED);
    requires(SitePairing.end(writing.seen().cluster()), Key.RESTORED);
    requires(LockUpdates.leaveToOtherSite(state), Key.PRIMARY);
  }

  private static void requires(Update update, Key... keys) {
    assertThat(update.conditions())
        .extracting(Update.Condition::path)
        .containsAll(Stream.of(keys).map(Key::path).toList());
  }

  @Test
  void anotherDatabaseMakesTheSiteForgetItsTimelines() {
    ClusterState state = new SiteFixture().seen().cluster();
    Update update = LockUpdates.followOtherDatabase(state, SiteFixture.report("x", "system=8"));
    assertThat(States.after(update).site()).isEqualTo(state.site().withOtherDatabase());
  }

  @TestFactory
  Stream<DynamicTest> onlyTheServingPrimaryRecordsSinceWhenBothSitesWrite() {
    String split = "site-split=version=1 number=4 since=5";
    return new Guarded(
            "writes site-split=version=1 number=4 both-write=0 since=1000000",
            f -> {
              f.site(WRITING);
              f.serve();
            },
            SiteMarkTest::record)
        .but("if other-site is unchanged\nif site-split ", "they may change", f -> {})
        .evenIf("the key is of a later release", f -> f.put(split.replace("=1", "=2")))
        .unless("PostgreSQL is stopped", SiteFixture::stop)
        .but(
            "writes site-split=null",
            "the other site follows again",
            f -> {
              f.put(split);
              f.other("role=following number=5");
            })
        .but(
            "since=1000000",
            "the other site had all WAL at that time",
            f -> {
              f.sites().observe(f.seen());
              f.answer("x", "");
              var _ = f.sites().status(f.seen(), Position.ZERO);
              f.now += 3000;
            })
        .but(
            "since=1000000",
            "the first WAL that it lacks was written then",
            f -> {
              f.sites().observe(f.seen());
              f.now += 3000;
            })
        .tests();
  }

  @Test
  void siteThatIsBeingDemotedRecordsNoSplit() {
    SiteFixture f = new SiteFixture();
    f.serve();
    assertThat(record(f)).isEmpty();
  }

  @Test
  void newerMarkKeepsTheHigherNumberOfTheOtherSite() {
    SiteMark old = mark(FOLLOWING, "role=writing number=5");
    SiteMark next = mark(WRITING, "role=following number=3");
    assertThat(old.merge(next)).isEqualTo(new SiteMark(next.site(), old.other()));
  }

  @TestFactory
  Stream<DynamicTest> unsentWriteIsDroppedOnlyOnNewsThatKeepThisServerOut() {
    return new Guarded(
            "false",
            f -> {
              f.site(WRITING);
              f.other("role=following number=3");
            },
            f -> {
              f.parts().out.write(f.seen(), Update.NONE.put(Key.PRIMARY, "pg2"));
              f.answer("x", "number=5");
              return f.parts().out.hasWrite();
            })
        .unless("it has the lock", SiteFixture::serve)
        .unless("it has known that before", f -> f.other("role=writing number=5"))
        .tests();
  }

  @Test
  void staleCopyOfTheStoreReplacesNoMark() {
    SiteFixture f = new SiteFixture();
    f.mark = mark("role=following number=6 pairing=other", "role=writing number=5");
    f.fresh = false;
    assertThat(f.sites().site().state().number()).isEqualTo(6);
  }

  /** A new revision of the key would void the writes of the other agents, and an election. */
  @Test
  void newsOfTheOtherSiteLeavesTheKeyOfThisOneAlone() {
    SiteFixture f = new SiteFixture();
    f.answer("x", "number=5");
    assertThat(record(f)).contains("writes other-site").doesNotContain("writes site=");
  }
}
