package org.rale.pg.rules.sites;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.agentkeys.SiteState.Role.FOLLOWING;
import static org.rale.agentkeys.SiteState.Role.WRITING;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.StoredValue;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.model.Wal;

/** Each case changes one thing in a state in which its command succeeds. */
final class SiteSwitchTest {
  private static final Pairing PAIRING = new Pairing("id", true, 2, "salt");
  private static final long END = 100 << 20;
  private static final String NONE = "risk NONE";
  private static final String STREAMS = "state=replica streaming=1 replay=";
  private static final String UNCHANGED = "unchanged";

  /** What one server answers. */
  private static final class Server {
    final String name;
    final Address address;
    SiteState site;
    String system = "7";
    Wal wal = new Wal(new Position(3, END), List.of(new Position(2, 1000)));
    long replayed = END;
    long ageMs;
    boolean silent;
    boolean full;
    boolean held;
    boolean writable;
    boolean settled = true;
    boolean streaming = true;
    boolean ready = true;
    boolean ownStore;
    Map<String, Address> alsoLists = Map.of();

    Server(String name, String host, SiteState site) {
      this.name = name;
      address = new Address(host, 5432);
      this.site = site;
    }

    SiteReply reply(List<Server> all) {
      Map<String, Address> servers = new TreeMap<>();
      (ownStore ? List.of(this) : all).forEach(each -> servers.put(each.name, each.address));
      servers.putAll(alsoLists);
      ServerReport report =
          new ServerReport(
              "id",
              false,
              site,
              servers,
              name,
              AgentReport.State.REPLICA,
              system,
              wal,
              settled,
              streaming,
              ready,
              0,
              0,
              0,
              List.of(),
              false,
              0);
      if (full) {
        return new SiteReply.ErrorReply(address, false, "too many clients");
      }
      return silent
          ? new SiteReply.Silence(address, "timeout")
          : new SiteReply.Answer(address, report, writable, 0, replayed, 0, ageMs, held);
    }
  }

  /** This site's store and servers, and the servers of the other site. */
  private static final class State {
    final Map<String, StoredValue> keys = new HashMap<>();
    final Server a;
    final Server b;
    final Server x;
    final Server y;

    State(SiteState own, SiteState other) {
      a = new Server("a", "a", own);
      b = new Server("b", "b", own);
      x = new Server("x", "x", other);
      y = new Server("y", "y", other);
      site(own, null);
      put(Key.OTHER_SITE, new OtherSite(state(FOLLOWING, 0), Map.of()).encode());
      put(Key.SYSTEM, "7");
      put(Key.TIMELINE, "3");
      put(Key.POSITION, new Position(3, END).encode());
      member("a", own.writes() ? "state=primary" : "state=replica");
      member("b", STREAMS + END);
      if (own.writes()) {
        put(Key.PRIMARY, "a instance 1");
      }
    }

    void put(Key key, String value) {
      put(key.path(), value);
    }

    void put(String path, String value) {
      keys.put(path, new StoredValue(path.equals(Key.RESTORED.path()) ? 2 : 1, value));
    }

    void site(SiteState state, @Nullable Position required) {
      put(Key.SITE, new Site(state, 1, PAIRING, required, 0, 0, false).encode());
    }

    void member(String name, String fields) {
      put(ClusterState.SERVER + name, "conn=" + name + ":5432");
      put(
          ClusterState.NODE + name,
          "conn=" + name + ":5432 " + (fields.contains("tl=") ? "" : "tl=3 ") + fields);
      put(
          ClusterState.DETAIL + ClusterState.NODE + name,
          "{\"version\":1,\"state\":\"follower\",\"site\":{},\"warnings\":[]}");
    }

    void unasked(String name) {
      String path = ClusterState.DETAIL + ClusterState.NODE + name;
      String site = "{'marked':1,'remote':[],'timeline':0,'lsn':0,'unasked':true}";
      put(path, keys.get(path).value().replace("{}", site.replace('\'', '"')));
    }

    void remote(Consumer<Server> change) {
      change.accept(x);
      change.accept(y);
    }

    SiteSwitch decision() {
      return new SiteSwitch(new ClusterState(keys, null), replies(List.of(x, y)));
    }

    private static List<SiteReply> replies(List<Server> servers) {
      return servers.stream().map(each -> each.reply(servers)).toList();
    }
  }

  private enum Verb {
    DEMOTE,
    DEMOTE_FORCED,
    PROMOTE,
    PROMOTE_FORCED,
    CONFIRM;

    State initial() {
      return this != PROMOTE && this != PROMOTE_FORCED
          ? new State(state(WRITING, 1), state(FOLLOWING, 2))
          : new State(state(FOLLOWING, 3), state(FOLLOWING, 6));
    }

    SiteSwitch.Verdict decide(State state) {
      return switch (this) {
        case DEMOTE, DEMOTE_FORCED -> state.decision().demote(this == DEMOTE_FORCED);
        case PROMOTE -> state.decision().promote(State.replies(List.of(state.a, state.b)));
        case PROMOTE_FORCED -> state.decision().promoteByForce(false);
        case CONFIRM -> state.decision().confirm();
      };
    }
  }

  /**
   * @param expected a part of the verdict
   */
  private record Case(Verb verb, String expected, Consumer<State> change) {
    @Override
    public String toString() {
      return verb + ": " + expected;
    }
  }

  private static SiteState state(SiteState.Role role, long number) {
    return new SiteState(role, number);
  }

  private static Wal wal(long timeline, long lsn) {
    return new Wal(new Position(timeline, lsn), List.of(new Position(2, 1000)));
  }

  static Stream<Case> cases() {
    return Stream.of(
            Stream.of(Verb.values()).flatMap(SiteSwitchTest::common),
            demotions(),
            promotions(),
            forcedPromotions(),
            confirmations())
        .flatMap(each -> each);
  }

  private static Stream<Case> common(Verb verb) {
    Cutover cutover =
        new Cutover(
            "c",
            Cutover.Kind.UPGRADE,
            Cutover.Phase.STOPPING,
            "a",
            "7",
            "",
            true,
            Cutover.Method.BESIDE,
            "",
            null);
    Update begin = cutover.replacing(ClusterState.EMPTY);
    return Stream.of(
        new Case(verb, "raled was restored", s -> s.put(Key.RESTORED, "1")),
        new Case(
            verb,
            "raled was restored",
            s -> {
              s.site(state(s.a.site.writes() ? FOLLOWING : WRITING, 7), null);
              s.put(Key.RESTORED, "1");
            }),
        new Case(verb, "has no other site", s -> s.keys.remove(Key.SITE.path())),
        new Case(verb, "in maintenance", s -> s.put(Key.PAUSE, "a")),
        new Case(
            verb,
            "an upgrade is under way",
            s ->
                begin.changes().stream()
                    .filter(each -> each.value() != null)
                    .forEach(each -> s.put(each.path(), String.valueOf(each.value())))));
  }

  private static Stream<Case> demotions() {
    Verb verb = Verb.DEMOTE;
    return Stream.of(
        new Case(verb, NONE, s -> {}),
        new Case(verb, UNCHANGED, s -> s.site(state(FOLLOWING, 3), null)),
        new Case(verb, "If this site is to be given up", s -> s.remote(each -> each.silent = true)),
        new Case(
            verb,
            "replies with an error (x:5432: too many",
            s -> s.remote(each -> each.full = true)),
        new Case(verb, "y replies with an error", s -> s.y.full = true),
        new Case(verb, "PRIMARY_GIVEN_UP", SiteSwitchTest::supersede),
        new Case(
            verb,
            "COMMITS_SET_ASIDE",
            s -> {
              supersede(s);
              s.keys.remove(Key.PRIMARY.path());
            }),
        new Case(
            verb,
            "COMMITS_SET_ASIDE",
            s -> {
              supersede(s);
              s.put(Key.SITE_SPLIT, "version=1 number=1 both-write=1");
            }),
        new Case(
            verb,
            "PRIMARY_GIVEN_UP",
            s -> {
              supersede(s);
              s.put(Key.SITE_SPLIT, "version=1 number=3 both-write=1");
            }),
        new Case(Verb.DEMOTE_FORCED, "COMMITS_SET_ASIDE", s -> {}),
        new Case(verb, "has no primary", s -> s.keys.remove(Key.PRIMARY.path())),
        new Case(verb, "has no primary", s -> s.member("a", "state=starting")),
        new Case(verb, "b does not stream", s -> s.member("b", "state=replica")),
        new Case(verb, "b does not stream", s -> s.keys.remove(ClusterState.NODE + "b")),
        new Case(verb, "y does not answer", s -> s.y.silent = true),
        new Case(verb, "not belong to the same store", s -> s.remote(each -> each.ownStore = true)),
        new Case(verb, NONE, s -> s.y.ownStore = true),
        new Case(verb, NONE, s -> s.x.alsoLists = Map.of("x", new Address("alias", 5432))),
        new Case(
            verb, "z does not answer. ", s -> s.x.alsoLists = Map.of("z", new Address("z", 5432))),
        new Case(verb, "the agent of y does not run", s -> s.y.ageMs = 15_000),
        new Case(verb, "y has another database", s -> s.y.system = "8"),
        new Case(verb, "y does not stream", s -> s.y.streaming = false),
        new Case(verb, "y does not stream", s -> s.y.wal = wal(4, END)),
        new Case(verb, "y has not received", s -> s.y.wal = wal(3, END - 1)),
        new Case(verb, "no server could be promoted", s -> s.remote(each -> each.ready = false)),
        new Case(verb, NONE, s -> s.y.ready = false),
        new Case(verb, "does not reach b", s -> s.unasked("b")),
        new Case(verb, NONE, s -> s.unasked("a")),
        new Case(verb, "y does not stream", s -> s.y.settled = false),
        new Case(verb, "y lags in replay", s -> s.y.replayed = 0),
        new Case(verb, "b lags in replay", s -> s.member("b", STREAMS + 0)),
        new Case(verb, NONE, s -> s.y.replayed = END / 2),
        new Case(verb, "y has delayed or paused", s -> s.y.held = true),
        new Case(verb, "b has delayed", s -> s.member("b", STREAMS + END + " delayed=1")),
        new Case(verb, "b has delayed", s -> s.member("b", "state=replica delayed=1 waiting=1")),
        new Case(verb, "b has delayed", s -> s.member("b", STREAMS + END + " paused=asked")),
        new Case(
            Verb.DEMOTE_FORCED,
            "COMMITS_SET_ASIDE",
            s -> {
              s.remote(each -> each.silent = true);
              s.keys.remove(Key.PRIMARY.path());
            }));
  }

  private static Stream<Case> promotions() {
    Verb verb = Verb.PROMOTE;
    return Stream.of(
        new Case(verb, NONE, s -> {}),
        new Case(verb, UNCHANGED, s -> s.site(state(WRITING, 7), null)),
        new Case(verb, "promoted after this one", SiteSwitchTest::supersede),
        new Case(
            verb,
            UNCHANGED,
            s -> {
              supersede(s);
              s.member("a", "state=primary");
              s.put(Key.PRIMARY, "a instance 1");
            }),
        new Case(
            verb, "has not been demoted", s -> s.remote(each -> each.site = state(WRITING, 4))),
        new Case(verb, "y has yet to take part", s -> s.y.site = state(WRITING, 4)),
        new Case(verb, "y has yet to take part", s -> s.y.site = state(FOLLOWING, 4)),
        new Case(verb, "y has yet to take part", s -> s.y.writable = true),
        new Case(
            verb,
            "x has yet to take part",
            s -> s.put(Key.OTHER_SITE, new OtherSite(state(WRITING, 8), Map.of()).encode())),
        new Case(
            verb, "no server of the other site answers", s -> s.remote(each -> each.silent = true)),
        new Case(verb, "y does not answer", s -> s.y.silent = true),
        new Case(
            verb, "the other site's turn", s -> s.remote(each -> each.site = state(FOLLOWING, 2))),
        new Case(verb, "y has not replayed", s -> s.y.settled = false),
        new Case(verb, "is not replaying, take the demotion back", s -> s.y.settled = false),
        new Case(verb, "b does not answer", s -> s.b.silent = true),
        new Case(verb, "If it needs a primary to rewind", s -> s.b.silent = true),
        new Case(
            verb,
            "Start that server. If it is gone",
            s -> {
              s.b.silent = true;
              s.keys.remove(ClusterState.NODE + "b");
            }),
        new Case(verb, "b does not follow yet", s -> s.b.writable = true),
        new Case(verb, "b has not replayed", s -> s.b.settled = false),
        new Case(verb, "is not replaying, take the demotion back", s -> s.b.settled = false),
        new Case(verb, "b lacks WAL", s -> s.b.system = "8"),
        new Case(verb, "b lacks WAL", s -> s.b.wal = wal(3, END - 1)),
        new Case(verb, "b lacks WAL", s -> s.b.wal = wal(5, 2 * END)),
        new Case(verb, "a lacks WAL", s -> s.y.wal = wal(3, END + 1)),
        new Case(verb, "no server of this site", SiteSwitchTest::disqualify));
  }

  private static Stream<Case> forcedPromotions() {
    Verb verb = Verb.PROMOTE_FORCED;
    return Stream.of(
        new Case(verb, "COMMITS_LOST", s -> s.remote(each -> each.silent = true)),
        new Case(verb, "COMMITS_LOST", s -> {}),
        new Case(
            verb,
            "MAY_BOTH_WRITE",
            s -> {
              s.x.silent = true;
              s.y.full = true;
            }),
        new Case(verb, "COMMITS_LOST", s -> s.y.full = true),
        new Case(
            verb,
            "MAY_BOTH_WRITE",
            s -> {
              s.x.ready = false;
              s.y.full = true;
            }),
        new Case(
            verb,
            "MAY_BOTH_WRITE",
            s -> {
              s.x.ageMs = 15_000;
              s.y.full = true;
            }),
        new Case(verb, "BOTH_WRITE", s -> s.y.writable = true),
        new Case(verb, "BOTH_WRITE", s -> s.y.site = state(WRITING, 8)),
        new Case(verb, "BOTH_WRITE", SiteSwitchTest::supersede),
        new Case(verb, UNCHANGED, s -> s.site(state(WRITING, 7), null)),
        new Case(verb, UNCHANGED, s -> s.site(state(WRITING, 7), Position.ZERO)),
        new Case(verb, "COMMITS_LOST", s -> s.site(state(WRITING, 7), new Position(3, END))),
        new Case(verb, "no server of this site", SiteSwitchTest::disqualify));
  }

  private static Stream<Case> confirmations() {
    Verb verb = Verb.CONFIRM;
    return Stream.of(
        new Case(verb, UNCHANGED, s -> {}),
        new Case(verb, "COMMITS_LOST", s -> s.keys.remove(Key.PRIMARY.path())),
        new Case(verb, "nothing to confirm", s -> s.site(state(FOLLOWING, 3), null)),
        new Case(
            verb,
            "promoted after this one",
            s -> {
              supersede(s);
              s.keys.remove(Key.PRIMARY.path());
            }));
  }

  @Test
  void siteWithoutItsStoreCountsOnlyIfAllItsServersAgree() {
    State state = Verb.CONFIRM.initial();
    state.remote(each -> each.ready = false);
    assertThat(state.decision().heard().confirm(state.x.site)).isTrue();
    assertThat(state.decision().heard().confirm(state(FOLLOWING, 4))).isFalse();
    assertThat(new SiteReplies(state.decision().replies().subList(0, 1)).confirm(state.x.site))
        .isFalse();
    state.y.silent = true;
    assertThat(state.decision().heard().confirm(state.x.site)).isFalse();
  }

  private static void supersede(State state) {
    state.site(state(WRITING, 1), null);
    state.remote(each -> each.site = state(WRITING, 4));
  }

  private static void disqualify(State state) {
    state.member("a", "state=replica lead=off");
    state.member("b", "state=empty tl=0");
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("cases")
  void commandHasTheExpectedVerdict(Case test) {
    State state = test.verb().initial();
    test.change().accept(state);
    assertThat(describe(test.verb().decide(state))).contains(test.expected());
  }

  private static String describe(SiteSwitch.Verdict verdict) {
    if (verdict instanceof SiteSwitch.Refusal refusal) {
      return refusal.message() + ". " + refusal.hint();
    }
    return verdict instanceof SiteSwitch.Change change ? "risk " + change.risk() : UNCHANGED;
  }

  @Test
  void demotionTakesANumberAboveTheAnswersAndKeepsTheSitesCommits() {
    State state = Verb.DEMOTE.initial();
    state.remote(each -> each.site = state(FOLLOWING, 6));
    Update update = update(Verb.DEMOTE, state);
    assertThat(Site.parse(written(update, Key.SITE)).state()).isEqualTo(state(FOLLOWING, 7));
    assertThat(OtherSite.parse(written(update, Key.OTHER_SITE)).state())
        .isEqualTo(state(FOLLOWING, 6));
    assertThat(written(update, Key.ABANDONED)).isEqualTo("3");
  }

  @Test
  void promotionRequiresTheFurthestRemoteWalAndIsVoidIfTheSiteHasChanged() {
    State state = Verb.PROMOTE.initial();
    state.y.wal = wal(3, END - 1);
    Update update = update(Verb.PROMOTE, state);
    Site site = Site.parse(written(update, Key.SITE));
    assertThat(site.state()).isEqualTo(state(WRITING, 7));
    assertThat(site.required()).isEqualTo(new Position(3, END));
    assertThat(update.conditions())
        .extracting(Update.Condition::path)
        .contains("site", "other-site", "restored", "cutover", "pause", "timeline", "abandoned");
  }

  @Test
  void forcedPromotionChoosesAServerOnlyIfTheSiteHasFollowed() {
    State state = Verb.PROMOTE_FORCED.initial();
    assertThat(Site.parse(written(update(Verb.PROMOTE_FORCED, state), Key.SITE)).required())
        .isEqualTo(Position.ZERO);
    supersede(state);
    assertThat(Site.parse(written(update(Verb.PROMOTE_FORCED, state), Key.SITE)).required())
        .isNull();
  }

  private static Update update(Verb verb, State state) {
    return ((SiteSwitch.Change) verb.decide(state)).update();
  }

  private static String written(Update update, Key key) {
    return update.changes().stream()
        .filter(each -> each.path().equals(key.path()))
        .map(each -> String.valueOf(each.value()))
        .findFirst()
        .orElseThrow();
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void demotionThatUndoesAPromotionKeepsWhetherTheSiteHadFollowed(boolean followed) {
    State state = Verb.DEMOTE_FORCED.initial();
    state.put(
        Key.SITE, new Site(state(WRITING, 3), 1, PAIRING, Position.ZERO, 0, 0, followed).encode());
    assertThat(Site.parse(written(update(Verb.DEMOTE_FORCED, state), Key.SITE)).followed())
        .isEqualTo(followed);
  }

  @ParameterizedTest
  @CsvSource({
    "FOLLOWING, 2, BOTH_WRITE, To switch without losing a commit",
    "WRITING, 1, BOTH_WRITE, promoted after this one",
    "WRITING, 5, PRIMARY_GIVEN_UP, will never receive its latest commits"
  })
  void refusalWithoutConsentFitsTheStateOfBothSites(
      SiteState.Role role, long number, SiteSwitch.Risk risk, String advice) {
    State state = new State(state(role, number), state(WRITING, 4));
    assertThat(describe(SiteAdvice.withoutConsent(state.decision(), risk))).contains(advice);
  }
}
