package org.rale.agentkeys.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentStatus;
import org.rale.agentkeys.Cause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.States;
import org.rale.agentkeys.StoreNodes;

class CausesTest {
  private static final Problem MISSING =
      Problem.of(ProblemCode.SERVER_MISSING, "missing").about("pg2");
  private static final StoreNodes SECOND_IS_OFFLINE =
      StoreNodes.seenBy(
          Map.of(),
          IntStream.rangeClosed(1, 3)
              .mapToObj(id ->
                  new StoreNodes.Node("n" + id, new Address("db" + id, 7401), true, id != 2, -1))
              .toList());

  private static List<Cause> causes(ClusterState state) {
    return Causes.of(state, Diagnosis.of(state).problems(), StoreNodes.UNKNOWN);
  }

  @Test
  void anyTwoProblemsAreEachShownOnceAndHaveARemedy() {
    for (ProblemCode code : ProblemCode.values()) {
      Problem first = Problem.of(code, "first");
      ClusterState state = States.after(States.report(new AgentStatus("leader", first, List.of())));
      for (ProblemCode other : ProblemCode.values()) {
        List<Problem> problems =
            List.of(first.about("pg1"), Problem.of(other, "second").about("pg1"));
        List<Cause> causes = Causes.of(state, problems, StoreNodes.UNKNOWN);

        assertThat(causes)
            .allMatch(cause -> !cause.remedyText().isBlank())
            .flatMap(Cause::problems)
            .containsExactlyInAnyOrderElementsOf(problems);
      }
    }
  }

  @Test
  void unknownProblemFollowsFromADeadMachineOnlyIfItHasItsAddress() {
    Problem there = Problem.of(ProblemCode.UNKNOWN, "no answer at db2:6432").about("pg1");
    Problem elsewhere =
        Problem.of(ProblemCode.UNKNOWN, "no answer at db22:6432", "mend it").about("pg1");
    ClusterState state = States.healthy("node/pg2", "server/pg2=conn=db2:5432");

    List<Cause> causes = Causes.of(state, List.of(elsewhere, there, MISSING), SECOND_IS_OFFLINE);

    assertThat(causes)
        .map(Cause::problems)
        .containsExactly(List.of(MISSING, there), List.of(elsewhere));
    assertThat(causes.get(1).remedyText()).isEqualTo("On pg1: mend it.");
  }

  @Test
  void failedCloneIsNotBlamedOnTheServerThatReportsIt() {
    Problem failed =
        Problem.of(ProblemCode.CLONE_FAILED, "bad pages", "repair them on pg1").about("pg2");

    assertThat(Causes.of(States.healthy(), List.of(failed), StoreNodes.UNKNOWN).get(0).remedyText())
        .startsWith("Repair them on pg1. The agent on pg2 keeps trying");
  }

  @Test
  void unknownObstacleOfAnAgentExplainsWhyItsServerIsOutOfService() {
    assertThat(
            causes(
                States.healthy(
                    "node/pg2=state=dead",
                    States.says("pg2", Problem.of(ProblemCode.UNKNOWN, "something new")))))
        .map(Cause::message)
        .containsExactly("pg2: something new");
  }

  @Test
  void causeIsAsBadAsItsWorstConsequenceAndComesFirst() {
    List<Cause> causes =
        causes(States.healthy("primary", "last=pg1", "node/pg1", "server/pg1=", "pause=1"));

    assertThat(causes).map(Cause::isCritical).containsExactly(true, false);
    assertThat(causes.get(0).remedyText()).contains("rale-pg resume");
    assertThat(causes.get(1).remedyText()).doesNotContain("forget");
  }

  @Test
  void repositoryThatTimesOutIsOneCause() {
    List<Problem> problems =
        Stream.of(
                ProblemCode.BACKUP_OVERDUE,
                ProblemCode.BACKUP_FAILED,
                ProblemCode.ARCHIVE_LAGGING,
                ProblemCode.ARCHIVE_UNUSABLE)
            .map(code -> Problem.of(code, code.word()).about("pg1"))
            .toList();

    assertThat(Causes.of(States.healthy(), problems, StoreNodes.UNKNOWN))
        .map(Cause::message)
        .containsExactly("pg1: archive_unusable");
  }

  @Test
  void refusalOfASwitchoverFollowsFromTheProblemOfItsTarget() {
    Problem library = Problem.of(ProblemCode.LIBRARY_MISSING, "a library is missing").about("pg2");
    Problem refusal =
        Problem.of(ProblemCode.SWITCHOVER_TARGET_NOT_READY, "pg2 is not ready").about("pg1");

    assertThat(Causes.of(States.healthy(), List.of(refusal, library), StoreNodes.UNKNOWN))
        .map(Cause::problems)
        .containsExactly(List.of(library, refusal));
  }
}
