package org.rale.pg.rules.lock;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.States;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Wal;

/** The last primary was on timeline 2, and the local server is promoted by hand to 3, then to 4. */
final class EligibilityTest {
  private static final long END = 50_331_648;

  private final Eligibility eligibility = new Eligibility();

  @Test
  void p04PromotionsByHandToFreeNumbersAreNoObstacle() {
    eligibility.observe(promotedByHandTo(3));
    eligibility.timelineRegistered(3);
    assertThat(obstacleOn(3)).isEmpty();
    assertThat(obstacleOn(4)).contains(ProblemCode.PROMOTED_MANUALLY);

    eligibility.timelineRegistered(4);
    assertThat(obstacleOn(4)).isEmpty();
  }

  @Test
  void p04UsedNumberIsRememberedWhileTheDataAreUnreadable() {
    eligibility.observe(promotedByHandTo(3));
    eligibility.observe(seeing(Data.NONE));
    eligibility.timelineRegistered(4);

    assertThat(obstacleOn(4)).contains(ProblemCode.PROMOTED_MANUALLY);
  }

  @Test
  void p04UsedNumberIsNoticedInDataThatWereReplacedByOlderOnes() {
    eligibility.observe(promotedByHandTo(5));
    eligibility.observe(promotedByHandTo(3));
    eligibility.timelineRegistered(4);

    assertThat(obstacleOn(4)).contains(ProblemCode.PROMOTED_MANUALLY);
  }

  private Optional<ProblemCode> obstacleOn(long timeline) {
    Observation seen = promotedByHandTo(timeline);
    eligibility.observe(seen);
    return eligibility.obstacle(seen).map(Problem::code);
  }

  private static Observation promotedByHandTo(long timeline) {
    List<Position> forks =
        LongStream.range(2, timeline).mapToObj(each -> new Position(each, END + each)).toList();
    Wal wal = new Wal(new Position(timeline, END + timeline), forks);
    return seeing(new Data("7", wal, timeline, Data.Role.UNMANAGED));
  }

  private static Observation seeing(Data data) {
    return Observations.of(Observations.server("crashed"), data, States.healthy("primary"));
  }
}
