package org.rale.pg.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.agentkeys.States.PRIMARY;
import static org.rale.agentkeys.States.STANDBY;
import static org.rale.agentkeys.States.healthy;

import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.rale.agentkeys.AgentStatus;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Severity;
import org.rale.agentkeys.States;
import org.rale.agentkeys.TaskProgress;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.pg.admin.ForcedFailover;

class StatusTest {
  private static CheckOutput check(ClusterState state) {
    return new CheckOutput("main", Diagnosis.of(state));
  }

  private static StatusOutput status(ClusterState state) {
    return new StatusOutput("main", state, Map.of(), Map.of());
  }

  @Test
  void jsonHasTheSlotsOfOtherClients() {
    String report =
        """
        detail/node/pg1={"version":1,"state":"any","warnings":[],"inventory":{"postgres":180000,\
        "physical_slots":["far","new"],"logical_slots":[],"slot_positions":{"far":1,"new":0},\
        "failover_slots":[],"invalid_slots":[],"slot_clients":["streaming 7","unused -1"]}}\
        """;

    assertThat(new StatusOutput("main", States.healthy(report), Map.of(), Map.of()).json())
        .contains(
            """
            "slots":[{"slot":"far","state":"streaming","lag_bytes":7},\
            {"slot":"new","state":"unused","lag_bytes":null}]\
            """);
  }

  @Test
  void planOfASwitchoverListsEvenAMemorySizeOfItsTarget() {
    ClusterState state = healthy("settings/pg1=work_mem=8MB", "settings/pg2=work_mem=9MB");

    assertThat(SwitchoverReview.changes(state, "pg2"::equals))
        .containsExactly(
            "A switchover to pg2 brings a change: work_mem is 8MB on pg1 and 9MB on pg2.");
    assertThat(SwitchoverReview.changes(state, "pg3"::equals)).isEmpty();
  }

  @Test
  void textAndJsonOutputFormatsAreStable() {
    StatusOutput status =
        new StatusOutput(
            "main",
            healthy(
                STANDBY + " pending=port,wal_level",
                "settings/pg1=work_mem=8MB jit=off",
                "settings/pg2=jit=off"),
            Map.of(),
            Map.of());

    assertThat(status.text())
        .isEqualTo(
            """
            cluster main: primary pg1, token 7, synchronous pg2
            node             address                state      timeline             position streaming
            pg1              db1:5432               primary           2             50331648 0
            pg2              db2:5432               replica           2             50331648 1
            LSN: pg1 at 0/3000000, pg2 at 0/3000000
            pg2: sync standby, 648 bytes and 0 s behind
            pg2: a restart is pending for port,wal_level: rale-pg restart --node pg2
            work_mem differs: pg1 8MB, pg2 default
            """);
    assertThat(status.json())
        .isEqualTo(
            """
            {"cluster":"main","healthy":true,"primary":"pg1","token":7,"synchronous":"pg2",\
            "maintenance":false,"switchover":null,"nodes":[\
            {"node":"pg1","address":"db1:5432","state":"primary","timeline":2,"position":50331648,\
            "streaming":false,"lag_bytes":null,"lag_seconds":null,"sync_state":null,\
            "replay_paused":false,"pending_restart":[],"says":null,"lsn":"0/3000000","agent_state":null},\
            {"node":"pg2","address":"db2:5432","state":"replica","timeline":2,"position":50331648,\
            "streaming":true,"lag_bytes":648,"lag_seconds":0,"sync_state":"sync",\
            "replay_paused":false,"pending_restart":["port","wal_level"],"says":null,\
            "lsn":"0/3000000","agent_state":null}],"differs":{"work_mem":{"pg1":"8MB","pg2":"default"}},\
            "missing":[],"check":"OK","problems":[],"fast_failover":false,"diagnosis":[]}
            """);
  }

  @Test
  void quorumStandbysAreShownAndNoneCanTakeOverIfOneOfTwoIsMissing() {
    String sync = "sync=pg1 any1(pg2,pg3) term=7";
    StatusOutput both = status(healthy(sync, "node/pg3=state=replica streaming=1 lead=off"));
    ClusterState one = healthy(sync);

    assertThat(both.text())
        .contains(", synchronous pg2,pg3\n", "failover is fast", "pg2: quorum standby")
        .doesNotContain("no standby");
    assertThat(both.json())
        .contains("\"synchronous\":\"pg2,pg3\"", "\"quorum\"", "\"fast_failover\":true");
    assertThat(status(healthy("sync=pg1 any1(pg2) term=7")).text())
        .contains(", synchronous pg2\n", "pg2: sync standby");
    assertThat(status(one).text()).contains("no standby could take over");
    assertThat(new ForcedFailover(one, one.member("pg2")).consequences())
        .last()
        .asString()
        .contains("pg1 may still be running", "Stop it first");
  }

  @Test
  void forcedFailoverWarnsOfGrantThatPrecedesTheTerm() {
    assertThat(consequencesOfForcingPg2(" fast=1", "server/pg3=")).contains("Stop it first");
    assertThat(consequencesOfForcingPg2(" fast=1", "server/pg3")).doesNotContain("Stop it first");
    assertThat(consequencesOfForcingPg2("", "server/pg3=")).doesNotContain("Stop it first");
  }

  private static String consequencesOfForcingPg2(String fields, String thirdServer) {
    ClusterState state =
        States.of("sync=pg1 -", "server/pg1=", "server/pg2=", thirdServer, STANDBY + fields);
    return String.join(" ", new ForcedFailover(state, state.member("pg2")).consequences());
  }

  @Test
  void durabilityExceptionsAreShownInsteadOfClaimingThatEveryCommitIsSynchronous() {
    String sync = "sync=pg1 any1(pg2) term=7";
    StatusOutput status = status(healthy(sync, PRIMARY + " risks=role:batch"));

    assertThat(status(healthy(sync)).text()).contains("each commit waits for pg2");
    assertThat(status.text())
        .contains("failover is fast", "pg1: exceptions to durability: role:batch")
        .doesNotContain("each commit");
    assertThat(status.json()).contains("\"durability_risks\":\"role:batch\"", "\"check\":\"OK\"");
  }

  @Test
  void warningPreservesSqlTextButReplacesControlCharacters() {
    String statement = "ALTER SUBSCRIPTION \"Zürich ~#0041\" SET (synchronous_commit = on);";
    ClusterState state =
        healthy(States.warns("pg1", Problem.of(ProblemCode.UNKNOWN, statement + "\n\033")));

    assertThat(check(state).lines()).containsExactly("pg1: " + statement + "__");
  }

  @Test
  void checkTakesTheSeverityOfAnAgentsProblemFromItsCode() {
    Problem waiting = Problem.of(ProblemCode.WAITING_FOR_SYNC_STANDBY, "stuck");
    Problem other = Problem.of(ProblemCode.UNKNOWN, "writes wait");

    assertThat(check(healthy(States.says("pg1", waiting))).text())
        .startsWith("CRITICAL: cluster main: pg1: stuck");
    assertThat(check(healthy(States.says("pg1", other))).text())
        .startsWith("WARNING: cluster main: pg1: writes wait");
  }

  @Test
  void withoutAPrimaryTheLagIsALowerBound() {
    StatusOutput behind = status(healthy("primary", "node/pg1"));
    StatusOutput level = status(healthy("primary", "node/pg1", "position=2 50331000"));

    assertThat(behind.text()).contains("at least 648 bytes", "later writes are unknown");
    assertThat(behind.json()).contains("\"healthy\":false", "\"lag_bytes\":648,");
    assertThat(level.text()).contains("unknown amount").doesNotContain("0 bytes");
    assertThat(level.json()).contains("\"lag_bytes\":null,\"lag_seconds\":null");
  }

  @Test
  void missingServerIsReportedAsAWarningButNotListedInTheTable() {
    StatusOutput status = status(healthy("node/pg2", "sync=pg1 -", "server/pg2=conn=db2:5432"));

    assertThat(status.text())
        .contains("no standby", "pg2: missing", "rale-pg forget --node pg2")
        .doesNotContainPattern("(?m)^pg2 |pg2 .* primary |synchronous pg2");
    assertThat(status.json())
        .contains("\"healthy\":true", "\"missing\":[\"pg2\"],\"check\":\"WARNING\"");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          sync | OK | a primary accepts writes
          primary | CRITICAL | no primary
          node/pg1=state=replica | CRITICAL | pg1: holds the lock
          sync=pg1 - | WARNING | no standby could take over
          node/pg2=state=replica streaming=1 lead=off | WARNING | no standby could take over
          node/pg3=state=replica streaming=0 | WARNING | pg3: does not stream
          node/pg3=state=replica streaming=1 lag=10 | WARNING | pg3: lags by 10 s
          node/pg3=state=replica streaming=1 lag=9 | OK | a primary accepts writes
          node/pg3=state=replica streaming=1 paused=asked | WARNING | pg3: replay is paused
          node/pg3=state=clone | WARNING | pg3: not a running standby
          server/pg3=conn=db3:5432 | WARNING | pg3: missing
          pause=pg1 | WARNING | maintenance
          """)
  void checkOutputStartsWithSeverityAndProblemForEachClusterState(
      String change, String level, String problem) {
    assertThat(check(healthy(change)).text()).startsWith(level + ": cluster main: " + problem);
  }

  @Test
  void checkKeepsTheAgentsReportsAndAddsOnlyNewFindings() {
    Problem both = Problem.of(ProblemCode.STORE_ENDPOINT_UNUSABLE, "a:1 is silent");
    Problem agent = Problem.of(ProblemCode.STORE_ENDPOINT_UNUSABLE, "b:1 is silent");
    Problem local = Problem.of(ProblemCode.STORE_ENDPOINT_UNUSABLE, "c:1 is silent");
    Diagnosis status = new Diagnosis(List.of(both.about("pg2"), agent.about("pg2")));

    assertThat(status.withLocal("pg2", List.of(both, local)).problems())
        .containsExactly(both.about("pg2"), agent.about("pg2"), local);
    assertThat(status.withLocal("pg1", List.of(both)).problems())
        .containsExactly(both.about("pg2"), agent.about("pg2"), both);
  }

  @Test
  void historyListsEachChangeOfPrimaryInTextAndJson() {
    List<PrimaryChange> changes =
        List.of(
            new PrimaryChange(
                0,
                2,
                "",
                "pg1",
                Text.UNKNOWN,
                new ChangeCause(ChangeCause.Code.FIRST_START, "first start")),
            new PrimaryChange(
                60_000,
                3,
                "pg1",
                "pg2",
                11_250,
                new ChangeCause(ChangeCause.Code.LOCK_EXPIRED, "the lock expired")));

    assertThat(new HistoryOutput(changes, List.of()).text(ZoneOffset.ofHours(2)))
        .isEqualTo(
            """
            time                      from             to               timeline without primary  cause
            1970-01-01 02:00:00+02:00 -                pg1                     2               -  first start
            1970-01-01 02:01:00+02:00 pg1              pg2                     3          11.2 s  the lock expired
            """);
    assertThat(new HistoryOutput(changes, List.of()).json("main"))
        .contains(
            "{\"time\":\"1970-01-01T00:00:00Z\",\"from\":null,\"to\":\"pg1\",\"timeline\":2,\"outage_ms\":null,");
  }

  @Test
  void forcedFailoverReportsHowMuchWalWouldBeLost() {
    ClusterState state =
        States.of(
            STANDBY,
            "position=2 83886080",
            "server/pg1=tl=2 acknowledged=67108864",
            "node/pg3=state=replica tl=3 lsn=16");

    assertThat(new ForcedFailover(state, state.member("pg2")).consequences())
        .containsExactly(
            "pg2 has WAL up to 0/3000000 on timeline 2.",
            "The last primary reported 0/5000000 on timeline 2: at least 32 MB of WAL would be"
                + " lost.",
            "It acknowledged commits up to 0/4000000 on timeline 2: at least 16 MB of WAL would be"
                + " lost.",
            "Writes after its last report are unknown, and may be lost too.",
            "pg3 has more WAL, up to 0/10 on timeline 3.",
            "pg1 is missing, and may have more WAL.");
    ClusterState later = States.of(STANDBY, "position=3 16");
    assertThat(new ForcedFailover(later, later.member("pg2")).consequences().get(1))
        .endsWith("all that was written on that timeline would be lost.");
  }

  @Test
  void formerPrimaryThatLostTheLockIsShownAsDeposedNotAsSecondPrimary() {
    StatusOutput status =
        status(healthy("primary=pg2 i 4", "node/pg2=state=primary tl=3 lsn=50331700"));

    assertThat(status.text())
        .containsPattern("pg1 +db1:5432 +deposed ")
        .containsPattern("pg2 +primary ")
        .contains("pg1: lost the lock to pg2");
    assertThat(status.json()).containsOnlyOnce("\"state\":\"primary\"");
  }

  @Test
  void statusOfEmptyClusterSuggestsRunningSetup() {
    assertThat(status(States.of()).text()).contains("run rale-pg setup");
    assertThat(status(healthy()).text()).doesNotContain("setup");
  }

  @Test
  void anIpv6AddressIsShownInBrackets() {
    assertThat(status(healthy("node/pg2=conn=fd00::2:5432 state=replica")).text())
        .contains(" [fd00::2]:5432 ");
  }

  @ParameterizedTest
  @EnumSource(ProblemCode.class)
  void checkExitCodeFollowsProblemSeverityNotMessage(ProblemCode code) {
    for (String message : List.of("reworded", "writes wait")) {
      AgentStatus agent = new AgentStatus("", Problem.of(code, message), List.of());
      CheckOutput check = check(States.after(States.report(agent)));

      assertThat(check.level().exitCode).isEqualTo(code.severity() == Severity.CRITICAL ? 2 : 1);
      assertThat(check.json()).contains("\"code\":\"" + code.word() + "\"", "\"subject\":\"pg1\"");
    }
  }

  @Test
  void checkMentionsAnAcceptedReadOnlyServer() {
    Problem readOnly = Problem.of(ProblemCode.READ_ONLY_BY_DEFAULT, "read-only").about("pg1");

    assertThat(new CheckOutput("main", new Diagnosis(List.of(), List.of(readOnly), 0)).text())
        .startsWith("OK: ")
        .endsWith("\naccepted: pg1: read-only\n");
  }

  @Test
  void runningCloneIsShownWithItsProgressInTextAndJson() {
    TaskProgress progress = new TaskProgress(TaskProgress.Task.CLONE, 30L << 30, 120L << 30);
    StatusOutput status =
        status(
            States.after(
                States.report(new AgentStatus("", null, List.of(), progress, -1, Inventory.NONE))));

    assertThat(status.text()).contains("\npg1: clone in progress, 30 GB of 120 GB (25%)\n");
    assertThat(status.json())
        .contains("\"progress\":{\"task\":\"clone\",\"done_bytes\":32212254720,");
  }

  @Test
  void failoverTimeEstimateIsShownOnlyIfReportedAndAStandbyCanTakeOver() {
    String report =
        "detail/node/pg2={\"version\":1,\"state\":\"\",\"warnings\":[],\"failover_seconds\":7}";
    assertThat(status(healthy(report)).text()).contains("a failover would now take about 7 s");
    assertThat(status(healthy(report)).json()).contains("\"failover_seconds\":7");
    assertThat(status(healthy(report, "sync=pg1 -")).text()).doesNotContain("would now take");
    assertThat(status(healthy()).text()).doesNotContain("would now take");
  }

  @Test
  void showsTheAgentStateBelowTheTable() {
    StatusOutput status =
        status(States.after(States.report(new AgentStatus("promoting", null, List.of()))));

    assertThat(status.text())
        .contains("\nagent of pg1: promoting\n")
        .doesNotContain("agent of pg2");
    assertThat(status.json()).contains("\"agent_state\":\"promoting\"");
  }
}
