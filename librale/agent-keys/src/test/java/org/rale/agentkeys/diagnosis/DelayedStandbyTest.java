package org.rale.agentkeys.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.agentkeys.ProblemCode.NO_FAILOVER_CANDIDATE;
import static org.rale.agentkeys.ProblemCode.STANDBY_NOT_STREAMING;

import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.States;

class DelayedStandbyTest {
  private static final String THIRD =
      "node/pg3=conn=db3:5432 state=replica tl=2 lsn=100 streaming=0 replay=100 lag=3600 lead=off ";
  private static final String WAITS = THIRD + "delayed=1 waiting=1 release=0.10.0";
  private static final String OF_RELEASE_0_9 = THIRD + "delayed=1 release=0.9.0";

  private static List<ProblemCode> problems(String... changes) {
    return Diagnosis.of(States.healthy(changes)).problems().stream().map(Problem::code).toList();
  }

  private static AgentReport third(String key) {
    return Objects.requireNonNull(States.healthy(key).member("pg3"));
  }

  @Test
  void waitingIsNoProblem() {
    assertThat(problems(WAITS)).isEmpty();
    assertThat(ServerSummary.of(third(WAITS), States.healthy(WAITS)).state()).isEqualTo("delayed");
  }

  @Test
  void standbyThatHasRunOutOfWalIsReported() {
    assertThat(problems(THIRD + "delayed=1 release=0.10.0")).containsExactly(STANDBY_NOT_STREAMING);
  }

  @Test
  void standbyThatIsCutOffWhileItWaitsIsReportedOnce() {
    String warning = States.warns("pg3", Problem.of(STANDBY_NOT_STREAMING, "no route"));

    assertThat(problems(WAITS, warning)).containsExactly(STANDBY_NOT_STREAMING);
    assertThat(States.healthy(WAITS, warning).members())
        .filteredOn(AgentReport::follows)
        .hasSize(1);
  }

  @Test
  void waitingStandbyIsNoCandidateForAFailover() {
    String only = States.STANDBY.replace("streaming=1", "streaming=0 delayed=1 waiting=1");

    assertThat(problems(only)).containsExactly(NO_FAILOVER_CANDIDATE);
  }

  @Test
  void agentOfRelease09IsTakenToWaitUnlessItReportsAProblem() {
    assertThat(problems(OF_RELEASE_0_9)).isEmpty();
    assertThat(
            problems(
                OF_RELEASE_0_9,
                States.says("pg3", Problem.of(ProblemCode.STANDBY_STALLED, "no WAL"))))
        .contains(STANDBY_NOT_STREAMING);
  }

  @ParameterizedTest
  @CsvSource({
    "lag=0, true",
    "delayed=1, false",
    "delayed=1 waiting=1 reads=on, true",
    "reads=off, false",
    "delayed=1 reads=later, false"
  })
  void settingOverridesTheDelayInBothDirections(String fields, boolean serves) {
    AgentReport report = third(THIRD + fields);

    assertThat(report.servesReads()).isEqualTo(serves);
    assertThat(third("node/pg3=" + report.encode())).isEqualTo(report);
  }
}
