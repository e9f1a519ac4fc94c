package org.rale.pg.rules.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.States;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.PollSchedule;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Listening;
import org.rale.pg.rules.model.Listening.Cause;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.SessionState;

/** When the server pg2 reports a missing address, and when it is restarted for one (P-26). */
final class ListenHealthTest {
  private static final Server.Vitals VITALS = new Server.Vitals(0, 0, 0, 0, 0, null, 0);

  private final Outbox out = new Outbox(new PollSchedule());
  private final ListenHealth health = new ListenHealth(out);
  private final List<String> keys = new ArrayList<>(List.of("server/pg1=", "server/pg2="));
  private Server server = standby(true, false, Server.Replay.IDLE);
  private Policy policy = Observations.policy(Policy.Mode.ON);
  private boolean loopbackOnly;

  private static Server standby(boolean streaming, boolean delayed, Server.Replay replay) {
    Server.UpstreamLink link = new Server.UpstreamLink(0, 0, -1, false, false, true);
    return new Server.Standby(VITALS, true, 0, streaming, 0, replay, delayed, false, link);
  }

  private Observation seen(String item, Cause cause) {
    Listening listening = new Listening(List.of(new Listening.Gap(item, cause)), loopbackOnly);
    Report report =
        new Report(
            server,
            Data.NONE,
            SessionState.UNTROUBLED.with(listening),
            false,
            Consent.NONE,
            false,
            true,
            "",
            Report.Notes.NONE);
    return Observations.of(server, Data.NONE, States.healthy(keys.toArray(String[]::new)))
        .withPolicy(policy)
        .withReport(report, 0);
  }

  private boolean restarts() {
    return health.toRebind(seen("db2", Cause.LATE)).equals(List.of("db2"));
  }

  private String warning(Observation seen) {
    health.observe(seen);
    return health.warning().map(Problem::text).orElse("");
  }

  private void setOnPrimary(String name, String value) {
    keys.add("detail/node/pg1=" + States.details(Inventory.NONE.withSettings(Map.of(name, value))));
  }

  @ParameterizedTest
  @CsvSource({
    "LATE,       true,  was not available when it started, run rale-pg restart --node pg2",
    "STILL_LATE, false, was not available when it started, run rale-pg restart --node pg2",
    "TAKEN,      false, another program has its port,      stop that program",
    "ABSENT,     false, not an address of this machine,    bring that address up"
  })
  void serverIsRestartedOnlyOnceAndOnlyIfThatHelps(
      Cause cause, boolean restarts, String reason, String hint) {
    loopbackOnly = true;

    assertThat(health.toRebind(seen("db2", cause))).hasSize(restarts ? 1 : 0);
    assertThat(warning(seen("db2", cause))).contains(reason, hint).doesNotContain("resume");
  }

  @Test
  void warningIsLoggedOnceAndAdvisesToEndMaintenanceFirst() {
    keys.add("pause=1");

    assertThat(warning(seen("db2", Cause.LATE))).contains("run rale-pg resume, and then");
    health.observe(seen("db2", Cause.LATE));
    assertThat(out.takeActions()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "pause=1, false",
    "primary, false",
    "primary;site=role=following number=2, true",
    "suspect=pg2, false",
    "switchover=pg2, false",
    "request=restart pg1 3, false",
    "cutover=version=1 id=7f kind=restore phase=stopping node=pg1, false"
  })
  void serverIsRestartedOnlyWhileNothingElseHappens(String changes, boolean restarts) {
    keys.addAll(List.of(changes.split(";", -1)));

    assertThat(restarts()).isEqualTo(restarts);
  }

  @ParameterizedTest
  @CsvSource({
    "false, false, IDLE, false",
    "false, true, DELAYED, true",
    "true, false, PAUSED, false"
  })
  void standbyIsRestartedNeitherBeforeAPromotionNorDuringAPause(
      boolean streaming, boolean delayed, Server.Replay replay, boolean restarts) {
    server = standby(streaming, delayed, replay);

    assertThat(restarts()).isEqualTo(restarts);
  }

  @Test
  void primaryIsRestartedOnlyIfNoOtherMachineReachesIt() {
    server = new Server.Primary(VITALS, 0, "", "", List.of(), 0, false, false, Set.of(), Set.of());
    assertThat(restarts()).isFalse();

    loopbackOnly = true;
    assertThat(restarts()).isTrue();

    server = Observations.server("starting");
    assertThat(restarts()).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # the standbys in sync | a further standby | it streams | it lacks an address | restart
          pg2                    | pg3               | 1          | false               | false
          pg3                    | pg3               | 1          | false               | true
          -                      | pg3               | 1          | false               | false
          any1(pg2,pg3)          | pg3               | 1          | false               | true
          any1(pg2,pg3)          | pg3               | 0          | false               | false
          any2(pg2,pg3)          | pg3               | 1          | false               | false
          any1(pg2,pg3,pg4)      | pg3               | 1          | false               | false
          any1(pg2,pg3)          | pg3               | 1          | true                | true
          any1(pg0,pg2)          | pg0               | 1          | true                | false
          any1(pg0,pg2)          | pg0               | 1          | false               | true
          """)
  void standbyThatTheStrictModeNeedsIsNotRestarted(
      String sync, String other, int streaming, boolean lacks, boolean restarts) {
    policy = Observations.policy(Policy.Mode.STRICT);
    keys.add("sync=pg1 " + sync);
    keys.add("node/%s=state=replica streaming=%d".formatted(other, streaming));
    if (lacks) {
      keys.add(States.warns(other, Problem.of(ProblemCode.LISTEN_ADDRESS_MISSING, "late")));
    }

    assertThat(restarts()).isEqualTo(restarts);
  }

  @Test
  void strictModeOfThePrimaryCountsButNotForAStandbyThatItCannotChoose() {
    setOnPrimary("synchronous_mode", "strict");
    assertThat(restarts()).isFalse();

    keys.add("sync=pg1 -");
    policy = Observations.policy(Policy.Mode.ON, /* mayLead= */ false);
    assertThat(restarts()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"'db1,localhost', true", "'db1,VIP', false", "'', false"})
  void absentAddressIsReportedOnlyIfItIsKnownNotToBeVirtual(String others, boolean reported) {
    setOnPrimary(Inventory.LISTEN_ADDRESSES, others);
    assertThat(warning(seen("vip", Cause.ABSENT)).contains("vip")).isEqualTo(reported);

    keys.add("node/pg1");
    assertThat(warning(seen("vip", Cause.ABSENT)).contains("vip"))
        .as("in a failover")
        .isEqualTo(reported);

    keys.add("server/pg1");
    assertThat(warning(seen("vip", Cause.ABSENT).withStaleCluster()).contains("vip"))
        .as("without the store")
        .isEqualTo(reported);
    assertThat(warning(seen("vip", Cause.ABSENT))).as("the other is forgotten").contains("vip");
  }

  @Test
  void absentAddressIsNotReportedBeforeTheOtherServersAreKnown() {
    keys.add("node/pg1");
    assertThat(warning(seen("vip", Cause.ABSENT))).isEmpty();

    keys.add("server/pg1");
    assertThat(warning(seen("vip", Cause.ABSENT).withStaleCluster())).isEmpty();
  }

  @Test
  void ownAddressMayBeTranslatedIfAnotherSocketIsReachable() {
    setOnPrimary(Inventory.LISTEN_ADDRESSES, "db1");

    assertThat(warning(seen("DB2", Cause.ABSENT))).isEmpty();
  }
}
