package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SessionPriorityTest {
  @ParameterizedTest
  @CsvSource({"0, 1, 0", "128, 8, 0", "256, 8, 7", "500, 2, 19"})
  void nicenessDependsOnProcessesPerProcessor(int processes, int processors, int niceness) {
    assertThat(SessionPriority.niceness(processes, processors)).isEqualTo(niceness);
  }

  @Test
  void sessionsCompetingWithARenicedOneGetTheSameNiceness() {
    Map<Long, Integer> lowered = Map.of(1L, 12);
    assertThat(SessionPriority.niceness(Set.of(1L, 2L), lowered, 1)).isEqualTo(12);
    assertThat(SessionPriority.niceness(Set.of(1L, 2L), lowered, 2)).isZero();
    assertThat(SessionPriority.niceness(Set.of(2L, 3L), lowered, 1)).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "postgres: a: app shop 10.0.0.1(5) SELECT, true",
    "postgres: a: app shop [local] idle, true",
    "postgres: a: startups shop [local] idle, true",
    "postgres: a: parallel worker for PID 7, true",
    "postgres: a: walsender replicator 10.0.0.2(5) idle, false",
    "postgres: a: walwriter, false",
    "postgres: a: syslogger, false",
    "/usr/bin/postgres -D data, false"
  })
  void onlyClientBackendsAndParallelWorkersAreChosenForRenicing(String title, boolean lowered) {
    assertThat(sessions(List.of(1L), title).contains(1L)).isEqualTo(lowered);
  }

  @Test
  void onlyTheFourOldestLocalSuperuserSessionsAreExemptFromRenicing() {
    assertThat(sessions(List.of(1L, 2L, 3L, 4L, 5L), "postgres: a: admin postgres [local] idle"))
        .containsExactly(5L);
  }

  private static List<Long> sessions(List<Long> pids, String title) {
    return SessionPriority.sessions(pids, pid -> title, "a", "admin");
  }
}
