package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.SiteFixture.FOLLOWING;
import static org.rale.pg.rules.SiteFixture.WRITING;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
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
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.DrillOptions;
import org.rale.pg.rules.model.Confinement;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.sites.DrillTrial;
import org.rale.pg.rules.sites.DrillTrial.Callers;
import org.rale.pg.rules.sites.SiteFollowers;
import org.rale.pg.rules.sites.SiteSwitch;

/** The port of a drill, and the trial that precedes it (P-24). */
final class DrillPortsTest {
  private static final String FOLLOWERS = "site-followers=version=1 since=id/2 servers=pg1,pg2";
  private static final String TRIAL = "drill-trial=version=1 number=2 drill-shift=7";
  private static final String MOVED = "state=replica drill-shift=7 conn=";

  private final DrillTrial trial =
      new DrillTrial(
          new TreeMap<>(Map.of("pg1", new Address("db1", 5439), "pg2", new Address("db2", 5439))),
          List.of("x", "y"));

  private static String begin(SiteFixture f, int shift, boolean force, SiteReply... replies) {
    f.put(FOLLOWERS + " moving=pg1,pg2");
    return new SiteSwitch(f.seen().cluster(), List.of(replies))
        .drills()
        .begin(shift, force)
        .toString();
  }

  @Test
  void drillNeedsAnAnswerOfProductionOrForce() {
    SiteReply.Answer live =
        new SiteReply.Answer(
            new Address("x", 5432),
            SiteFixture.report("x", "role=writing number=3"),
            false,
            1,
            1,
            0,
            0,
            false);
    SiteReply orphan =
        new SiteReply.Answer(live.address(), live.report(), false, 1, 1, 0, 600_000, false);
    SiteReply silence = new SiteReply.Silence(live.address(), "timeout");

    assertThat(begin(new SiteFixture(), 7, false, live)).contains("Change[", "drill-shift=7");
    assertThat(begin(new SiteFixture(), 7, false, silence)).contains("Refusal[", "--force");
    assertThat(begin(new SiteFixture(), 7, false, orphan)).contains("Refusal[", "--force");
    assertThat(begin(new SiteFixture(), 7, true, silence)).contains("Change[");
  }

  @ParameterizedTest
  @CsvSource({
    "1, Change[",
    "-4408, Change[",
    "60103, Change[",
    "0, cannot use port 5432",
    "-4409, cannot use port 1023",
    "60104, cannot use port 65536",
    "568, cannot use port 6000"
  })
  void portMustBeNoUsualOneOfEitherSite(int shift, String verdict) {
    SiteFixture f = new SiteFixture();
    f.put("other-site=version=1 role=writing number=3 servers=x/x:6000");
    // A server that is already on the port of a trial counts with its usual one.
    f.member("pg1", "state=replica drill-shift=1 conn=db1:5433");

    assertThat(begin(f, shift, true)).contains(verdict);
  }

  @TestFactory
  Stream<DynamicTest> followingServerMovesForATrial() {
    return new Guarded(
            "drill=true, portShift=7",
            f -> f.put(TRIAL),
            f -> {
              f.sites().ask(f.seen());
              return f.sites().drill.starting(f.seen());
            })
        .evenIf(
            "it has the data of an earlier drill",
            f -> {
              f.site(FOLLOWING + " drills-from=4 drill-shift=9");
              f.wal = SiteFixture.wal("2:100,3:400,4:500");
            })
        .but("portShift=9", "a drill has begun", f -> f.site("role=drill number=2 drill-shift=9"))
        .but("drill=true, portShift=0", "0.9 has begun one", f -> f.site("role=drill number=2"))
        .but("drill=false, portShift=0", "the site writes", f -> f.site(WRITING + " drill-shift=9"))
        .but("drill=false", "the key is of a later release", f -> f.put(TRIAL.replace("=1", "=2")))
        .but("drill=false", "it has written since", f -> f.site("role=following number=6"))
        .but("drill=false", "the key is damaged", f -> f.put(TRIAL + "x"))
        .tests();
  }

  @Test
  void trialWaitsUntilEachServerRunsAtItsNewAddress() {
    SiteFixture f = new SiteFixture();
    f.member("pg1", MOVED + "db1:5439");
    assertThat(trial.unmoved(f.seen().cluster()).orElseThrow().message())
        .isEqualTo("pg2 has not started on the drill's port 5439");

    Problem failure = Problem.of(ProblemCode.UNKNOWN, "address in use");
    f.member("pg2", MOVED + "db2:5439 state=dead", SiteFixture.status("any", failure));
    assertThat(trial.unmoved(f.seen().cluster()).orElseThrow().message())
        .contains("pg2", "address in use");

    f.member("pg2", MOVED + "db2:5439");
    assertThat(trial.unmoved(f.seen().cluster())).isEmpty();

    f.put("node/pg1");
    assertThat(trial.unmoved(f.seen().cluster()).orElseThrow().message()).startsWith("pg1");
  }

  @Test
  void trialNeedsASessionOfEachServerOfBothSitesOnEachServer() {
    Callers first = new Callers(Set.of("x", "y"), Set.of("pg2"));

    assertThat(unreached(Map.of("pg1", first, "pg2", new Callers(Set.of("x", "y"), Set.of("pg1")))))
        .isEmpty();
    assertThat(unreached(Map.of("pg1", first))).contains("this machine cannot reach pg2");
    assertThat(unreached(Map.of("pg1", first, "pg2", new Callers(Set.of("x", "y"), Set.of()))))
        .contains("pg1 of this site cannot reach pg2 at db2:5439", "Open TCP 5439");
    assertThat(unreached(Map.of("pg1", first, "pg2", new Callers(Set.of("x"), Set.of("pg1")))))
        .contains("y of production cannot reach pg2");
  }

  @Test
  void serverOfProductionThatOnlyTheAgentsHearMustReachTheDrillToo() {
    SiteFixture f = new SiteFixture();
    List<Remote> heard =
        List.of(
            new Remote("x", Condition.PRIMARY, Position.ZERO, ""),
            new Remote("y", Condition.UNREACHABLE, Position.ZERO, "timeout"));
    AgentSiteView view = new AgentSiteView(2, heard, 0, Position.ZERO, false, false);
    f.member("pg1", "state=replica", SiteFixture.status("any", null, view));

    assertThat(DrillTrial.production(f.seen().cluster(), List.of())).containsExactly("x");
    assertThat(DrillTrial.production(f.seen().cluster(), List.of("y"))).containsExactly("x", "y");
  }

  private String unreached(Map<String, Callers> callers) {
    return trial
        .unreached(new SiteFixture().seen().cluster(), callers)
        .map(Object::toString)
        .orElse("");
  }

  // BESIDE-0.9: its agents would write the key again and again if it lacked their names.
  @Test
  void followersOfTheFormerReleaseStayListedButDoNotCount() {
    SiteFixture f = new SiteFixture();
    f.put(FOLLOWERS);

    assertThat(SiteFollowers.of(f.seen().cluster()).has("pg1")).isFalse();
    assertThat(SiteFollowers.adding("pg2", f.seen().cluster()).changes().getFirst().value())
        .endsWith(" servers=pg1,pg2 moving=pg2");
  }

  @ParameterizedTest
  @CsvSource({"false, 0", "true, 0", "true, 10000", "true, -3"})
  void laterAgentAndCommandsFindTheConfinement(boolean drill, int shift) {
    Confinement confinement = new Confinement(drill, shift);
    StringBuilder arguments = new StringBuilder("postgres -c port=5432");
    StringBuilder quoted = new StringBuilder("postgres \"-c\" \"port=5432\"");
    for (String option : DrillOptions.of(confinement, new Address("db1", 5432))) {
      arguments.append(" -c ").append(option);
      quoted.append(" \"-c\" \"").append(option).append('"');
    }

    assertThat(DrillOptions.parse(arguments.toString())).isEqualTo(confinement);
    assertThat(DrillOptions.parse(quoted + "\n")).isEqualTo(confinement);
  }
}
