package org.rale.pg.rules.sync;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentStatus;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Quorum;
import org.rale.agentkeys.States;
import org.rale.agentkeys.Traits;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.PollSchedule;
import org.rale.pg.rules.health.DiskHealth;
import org.rale.pg.rules.health.Witnesses;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.SessionState;
import org.rale.pg.rules.model.Wal;

/**
 * The primary is "a", and its standbys are "b", "c" and so on. Each standby is described by words:
 *
 * <ul>
 *   <li>hot, warm, starting: the state of its PostgreSQL
 *   <li>lease: its agent does not take part in fast failover
 *   <li>silent: its agent has stopped reporting
 *   <li>unreachable: it does not answer the primary's guard
 *   <li>unaddressed: its report has no address
 *   <li>stalled: it has stopped confirming WAL
 *   <li>disconnected: it has no WAL sender
 * </ul>
 */
final class GrantorsTest {
  private final Map<String, String> standbys = new TreeMap<>();
  private Observation seen;
  private Server.Primary primary;
  private Grantors grantors;

  @Test
  void p09KeyDropsAStandbyWhoseAgentWouldNotWithdrawItsGrant() {
    observe(policy(Policy.Mode.ON, /* fast= */ true), "hot lease", "b", /* wasFast= */ true);

    assertThat(Grantors.staysNamed(seen, primary, quorum("b"), quorum("b"), /* fast= */ false))
        .isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # standbys,      recorded, wanted, was fast, is fast, stays
          hot,             b,        b,      false,    true,    true
          hot,             b,        b,      true,     false,   true
          hot,             b,        b,      true,     true,    false
          hot,             b,        b,      false,    false,   false
          silent,          b,        b,      true,     false,   false
          # The key must name exactly one standby, which is still wanted.
          hot/hot,         b,        b c,    false,    true,    true
          hot/hot,         b,        c,      false,    true,    false
          hot/hot,         b c,      b,      true,     false,   false
          hot,             '',       b,      false,    true,    false
          # Fast failover can end without a grant, but cannot begin without one.
          warm,            b,        b,      true,     false,   true
          warm,            b,        b,      false,    true,    false
          hot unreachable, b,        b,      false,    true,    false
          hot unaddressed, b,        b,      false,    true,    true
          """)
  void p09KeyKeepsItsOnlyStandbyWhileFastFailoverBeginsOrEnds(
      String described,
      String recorded,
      String wanted,
      boolean wasFast,
      boolean fast,
      boolean stays) {
    observe(policy(Policy.Mode.ON, /* fast= */ true), described, recorded, wasFast);

    assertThat(Grantors.staysNamed(seen, primary, quorum(recorded), quorum(wanted), fast))
        .isEqualTo(stays);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # standbys,                          mode,   recorded, was fast, is fast
          hot,                                 ON,     b,        false,    true
          hot,                                 ON,     '',       false,    true
          hot/hot lease,                       ON,     b,        true,     false
          # A warm synchronous standby is awaited as long as it confirms commits.
          warm/hot,                            ON,     b,        false,    false
          warm/hot,                            ON,     b,        true,     true
          warm stalled/hot,                    ON,     b,        false,    true
          warm disconnected/hot,               ON,     b,        false,    true
          starting,                            ON,     b,        false,    true
          # As many standbys must be able to grant as must confirm a commit.
          warm,                                ON,     b,        true,     false
          hot unreachable,                     ON,     b,        true,     false
          hot unreachable/hot,                 ON,     b c,      true,     true
          hot unreachable/hot unreachable/hot, ON,     b c d,    true,     false
          silent/warm disconnected,            ON,     b,        true,     true
          # A stall does not end fast failover, and does not begin it.
          hot unreachable stalled,             STRICT, b,        true,     true
          hot unreachable stalled,             STRICT, b,        false,    false
          """)
  void p09FailoverIsFastOnlyIfEnoughStandbysCanGrant(
      String described, Policy.Mode mode, String recorded, boolean wasFast, boolean fast) {
    observe(policy(mode, /* fast= */ true), described, recorded, wasFast);

    assertThat(grantors.suffice(seen, primary, quorum(recorded))).isEqualTo(fast);
  }

  @Test
  void p09FailoverIsNotFastUnlessThePrimaryTakesPart() {
    observe(policy(Policy.Mode.ON, /* fast= */ false), "hot", "b", /* wasFast= */ true);

    assertThat(grantors.suffice(seen, primary, quorum("b"))).isFalse();
  }

  private void observe(Policy policy, String described, String recorded, boolean wasFast) {
    List<String> keys = new ArrayList<>();
    keys.add("sync=" + quorum(recorded).encode("a", wasFast ? 7 : 0));
    // The primary's report lacks fast=1, because its policy counts instead.
    keys.add("node/a=conn=a:5432 state=primary");
    for (String words : described.split("/", -1)) {
      String name = Character.toString('b' + standbys.size());
      standbys.put(name, words);
      keys.addAll(keysOf(name, words));
    }
    Outbox out = new Outbox(new PollSchedule());
    Receivers receivers = new Receivers(out);
    Data data = new Data("1", new Wal(new Position(1, 100), List.of()), 1, Data.Role.PRIMARY);
    primary = primary(quorum(recorded).names());
    seen =
        Observation.initial(policy, new Observation.Identity("a", ""))
            .withCluster(States.of(keys.toArray(String[]::new)))
            .withReport(
                new Report(
                    primary,
                    data,
                    SessionState.UNTROUBLED,
                    false,
                    Consent.NONE,
                    false,
                    false,
                    "",
                    Report.Notes.NONE),
                0);
    receivers.step(seen, primary);
    // A primary that is found alone takes each standby that lacks WAL for stalled.
    StandbyProgress progress = new StandbyProgress(out, new DiskHealth(out), new Witnesses(out));
    progress.step(seen, primary(Command.ALONE));
    grantors = new Grantors(out, receivers, progress);

    named("silent").forEach(name -> keys.removeIf(key -> key.startsWith("node/" + name)));
    seen = seen.withCluster(States.of(keys.toArray(String[]::new)));
  }

  private static List<String> keysOf(String name, String words) {
    String report =
        "conn=%s state=%s fast=%s streaming=1 receiver=4000"
            .formatted(
                words.contains("unaddressed") ? "" : address(name),
                words.contains("starting") ? "starting" : "replica",
                words.contains("lease") ? 0 : 1);
    List<Problem> warnings =
        words.contains("warm")
            ? List.of(Problem.of(ProblemCode.HOT_STANDBY_PENDING, "it admits no session"))
            : List.of();
    return List.of(
        ClusterState.SERVER + name + "=conn=" + address(name),
        ClusterState.NODE + name + "=" + report,
        ClusterState.DETAIL + ClusterState.NODE + name + "=" + details(warnings));
  }

  private static String details(List<Problem> warnings) {
    return States.after(States.report(new AgentStatus("follower", null, warnings)))
        .get(ClusterState.DETAIL + "node/pg1")
        .value();
  }

  private Server.Primary primary(String syncNames) {
    List<Server.Sender> senders = new ArrayList<>();
    standbys.forEach((name, words) -> {
      long flushed = words.contains("stalled") ? 50 : 100;
      if (!words.contains("disconnected")) {
        senders.add(
            new Server.Sender(
                name, new Server.Client(1, name, 4000), true, flushed, flushed, true));
      }
    });
    Set<Address> unreachable = Set.copyOf(named("unreachable").map(GrantorsTest::address).toList());
    Server.Vitals vitals = new Server.Vitals(0, 0, 0, 0, 0, null, 0);
    return new Server.Primary(
        vitals, 1, syncNames, syncNames, senders, 0, false, false, unreachable, Set.of());
  }

  private Stream<String> named(String word) {
    return standbys.keySet().stream().filter(name -> standbys.get(name).contains(word));
  }

  private static Policy policy(Policy.Mode mode, boolean fast) {
    Traits traits = States.healthy().member("pg1").traits();
    return new Policy(
        "a",
        address("a"),
        10_000,
        1000,
        mode,
        5000,
        1500,
        60_000,
        0,
        true,
        fast,
        false,
        traits,
        "",
        true,
        0);
  }

  private static Address address(String name) {
    return new Address(name, 5432);
  }

  private static Quorum quorum(String names) {
    return names.isEmpty() ? Quorum.NONE : Quorum.of(List.of(names.split(" ")));
  }
}
