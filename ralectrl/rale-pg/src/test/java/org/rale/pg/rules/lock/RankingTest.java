package org.rale.pg.rules.lock;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.States;
import org.rale.agentkeys.Update;

/** The order in which each {@link Criterion} counts. The name alone would choose pg1. */
final class RankingTest {
  private final Situation pg2 = new Situation();

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # name,                   pg1,          its warning,     pg3,            its warning,     winner
          equal servers,            '',           ,                '',             ,                pg1
          priority before name,     '',           ,                priority=2,     ,                pg3
          damage before priority,   priority=2,   BAD_PAGES,       '',             ,                pg3
          replay before damage,     replay=100,   ,                replay=32868,   BAD_PAGES,       pg3
          a small lag is none,      replay=100,   ,                replay=32867,   ,                pg1
          impairment before replay, replay=90000, LIBRARY_MISSING, replay=100,     ,                pg3
          delay before impairment,  delayed=1,    ,                '',             LIBRARY_MISSING, pg3
          disk before impairment,   disk=slow,    ,                '',             LIBRARY_MISSING, pg3
          neither is fit,           disk=slow,    ,                delayed=1,      ,                pg1
          """)
  void gravestDifferenceDecidesAmongEquals(
      String name,
      String first,
      @Nullable ProblemCode firstWarning,
      String third,
      @Nullable ProblemCode thirdWarning,
      String winner) {
    report("pg1", first, firstWarning);
    report("pg3", third, thirdWarning);

    assertThat(best(Criterion.amongEquals(pg2.cluster()))).as(name).containsExactly(winner);
    assertThat(best(Criterion.AMONG_EQUALS)).as(name).containsExactly(winner);
  }

  @Test
  void eachCriterionKeepsAllServersThatHaveItsQuality() {
    pg2.store("node/pg1=disk=ok barred=1 zone=east;node/pg3=disk=strained zone=west")
        .store("node/pg4=disk=ok");

    assertThat(best(Criterion.NONE)).containsExactly("pg1", "pg3", "pg4");
    assertThat(best(Criterion.SOUND_DISK)).containsExactly("pg1", "pg4");
    assertThat(best(Criterion.UNBARRED)).containsExactly("pg3", "pg4");
    assertThat(best(Criterion.otherZone(pg2.seen().policy()))).containsExactly("pg3");
    assertThat(best(Criterion.named(List.of("pg4", "pg9")))).containsExactly("pg4");
  }

  @Test
  void sparedServerStaysBesideTheBest() {
    pg2.store("node/pg1=;node/pg3=;node/pg4=");

    assertThat(best(Criterion.NAME.sparing("pg4"))).containsExactly("pg1", "pg4");
    assertThat(best(Criterion.NAME.sparing("pg9"))).containsExactly("pg1");
  }

  @Test
  void conditionalCriterionCountsOnlyIfACandidateHasTheQuality() {
    pg2.store("node/pg1=;node/pg3=barred=1");

    assertThat(best(Criterion.NAME.onlyIfOneIs(AgentReport::barred))).containsExactly("pg1");
    assertThat(best(Criterion.NAME.onlyIfOneIs(AgentReport::fast))).containsExactly("pg1", "pg3");
  }

  @ParameterizedTest
  @CsvSource({"3, 2, true", "2, 2, false", "2, 3, false"})
  void onlyAStrictlyBetterServerIsPreferred(int first, int second, boolean preferred) {
    pg2.store("node/pg1=priority=%d;node/pg3=priority=%d".formatted(first, second));
    List<AgentReport> both = List.copyOf(pg2.cluster().members());

    assertThat(Criterion.PRIORITY.prefers(both.getFirst(), both.getLast())).isEqualTo(preferred);
  }

  private void report(String server, String fields, @Nullable ProblemCode warning) {
    Update update = Update.NONE.put(ClusterState.NODE + server, "state=replica " + fields, 0);
    if (warning != null) {
      String[] details = States.warns(server, Problem.of(warning, "it is so")).split("=", 2);
      update = update.put(details[0], details[1], 0);
    }
    pg2.apply(update);
  }

  private List<String> best(Criterion criterion) {
    return criterion.best(List.copyOf(pg2.cluster().members())).stream()
        .map(AgentReport::name)
        .toList();
  }
}
