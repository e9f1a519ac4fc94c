package org.rale.raled.page;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Cause;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.StoreNodes;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.diagnosis.Finding;
import org.rale.raled.postgres.FakeTable;
import org.rale.raled.postgres.PostgresCluster;
import org.rale.raled.postgres.PostgresKeys.Extent;

class PostgresDiagnosisTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          node/pg1   | state=primary lsn=900000000               | ''
          node/pg1   | state=busy                                | BROKEN: pg1 is responding slowly
          node/pg1   | state=replica streaming=1                 | BROKEN has no primary
          node/pg2   | state=replica streaming=1 lag=10          | WARNING: pg2 is far behind
          node/pg2   | state=replica streaming=1 lead=off        | WARNING has no standby that could take over
          node/pg2   | state=replica streaming=0                 | WARNING: pg2 does not follow the primary
          sync       | pg1 -                                     | WARNING has no standby that could take over
          server/pg3 | conn=10.0.0.3:5432                        | WARNING: pg3 is missing
          node/pg1   | state=primary pending=port                | HINT: pg1 needs attention
          restored   | 1                                         | BROKEN has no primary, WARNING: pg1 does not follow the primary
          pause      | 1                                         | WARNING is paused for maintenance
          """)
  void showsEachCauseAsAFinding(String key, String value, String findings) throws Exception {
    FakeTable table = new FakeTable().healthy().put("pg/main/" + key, value);
    assertThat(
            PostgresDiagnosis.of(table.cluster(), StoreNodes.UNKNOWN).stream()
                .map(finding ->
                    finding.headline().replace("PostgreSQL main", finding.level().name()))
                .collect(Collectors.joining(", ")))
        .isEqualTo(findings);
  }

  @ParameterizedTest
  @CsvSource({
    "WAITING_FOR_SYNC_STANDBY, BROKEN: writes wait for a standby",
    "ARCHIVE_FAILING, WARNING: pg1 needs attention"
  })
  void showsAnAgentsProblemAsAFinding(ProblemCode code, String expected) throws Exception {
    FakeTable table = new FakeTable().healthy().reporting(Problem.of(code, "a problem"));
    assertThat(PostgresDiagnosis.of(table.cluster(), StoreNodes.UNKNOWN))
        .map(finding -> finding.headline().replace("PostgreSQL main", finding.level().name()))
        .containsExactly(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"pg1 pg2 | pg1, pg2 need | --all", "pg2 | pg2 needs | --node pg2"})
  void replacedProgramsAreOneFindingThatNamesItsServersOnce(
      String servers, String headline, String option) throws Exception {
    PostgresCluster healthy = new FakeTable().healthy().cluster();
    Diagnosis diagnosis =
        new Diagnosis(
            Stream.of(servers.split(" "))
                .map(server ->
                    Problem.of(
                            ProblemCode.PROGRAMS_REPLACED,
                            "they were replaced",
                            "run rale-pg restart --node " + server)
                        .about(server))
                .toList());
    PostgresCluster cluster =
        new PostgresCluster(
            healthy.agent(),
            "main",
            "pg1",
            false,
            healthy.servers(),
            0,
            List.of(),
            3,
            List.of(),
            List.of(),
            diagnosis,
            healthy.state());

    assertThat(PostgresDiagnosis.of(cluster, StoreNodes.UNKNOWN))
        .containsExactly(
            new Finding(
                Finding.Level.WARNING,
                "PostgreSQL main: " + headline + " a restart",
                "They were replaced.",
                List.of(),
                List.of(
                    Cause.Step.of("To use the new programs, run:", "rale-pg restart " + option))));
  }

  @Test
  void pendingRestartsAreOneHintThatSparesOtherServersAndEndsWithThePrimary() throws Exception {
    FakeTable table =
        new FakeTable()
            .healthy()
            .put("pg/main/node/pg1", "state=primary pending=port")
            .put("pg/main/node/pg3", "state=replica streaming=1 pending=port");

    assertThat(PostgresDiagnosis.of(table.cluster(), StoreNodes.UNKNOWN))
        .flatMap(Finding::remedy)
        .containsExactly(
            Cause.Step.of("", "rale-pg restart --node pg3", "rale-pg restart --node pg1"));
  }

  @Test
  void incompleteSearchForClustersIsAWarningOrAHint() {
    assertThat(PostgresDiagnosis.incomplete(Extent.PART).level()).isEqualTo(Finding.Level.WARNING);
    assertThat(PostgresDiagnosis.incomplete(Extent.USUAL_PLACES).level())
        .isEqualTo(Finding.Level.HINT);
  }
}
