package org.rale.pg.rules.repair;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Job;

/** The primary has taken the lock in revision 1. */
final class CloneRequestTest {
  private static final Problem NO_ROOM = Problem.of(ProblemCode.NO_ROOM_FOR_CLONE, "no room");

  private final StandbyFixture f = new StandbyFixture();
  private final CloneRequest request = new CloneRequest();

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # requested, consent for, discards, pending, method
          false,       ,            false,    false,   BESIDE
          true,        ,            false,    true,    BESIDE
          true,        1,           false,    true,    IN_PLACE
          true,        1,           true,     true,    DISCARDING
          true,        9,           true,     false,   BESIDE
          """)
  void p15RequestLapsesWithThePrimaryForWhichItsConsentWasGiven(
      boolean requested,
      @Nullable Long lock,
      boolean discards,
      boolean pending,
      Job.Clone.Method method) {
    f.reinit = requested;
    f.consent = lock == null ? Consent.NONE : new Consent.ToReinit(lock, discards);

    assertThat(request.update(f.seen())).isEqualTo(pending);
    assertThat(request.isPending()).isEqualTo(pending);
    assertThat(request.isDue(f.seen())).isEqualTo(pending);
    assertThat(request.method()).isEqualTo(method);
    assertThat(request.update(f.seen())).isFalse();
  }

  @Test
  void refusedRequestIsTriedAgainAfterTenSeconds() {
    refuse();

    assertThat(f.msUntil(11_000, () -> request.isDue(f.seen()))).isEqualTo(10_000);
    assertThat(request.obstacle()).contains(NO_ROOM);
  }

  @Test
  void p15NewConsentIsTriedAtOnce() {
    refuse();
    f.consent = new Consent.ToReinit(1, /* discards= */ false);

    assertThat(request.update(f.seen())).isTrue();
    assertThat(request.isDue(f.seen())).isTrue();
    assertThat(request.obstacle()).isEmpty();
  }

  @Test
  void refusalOfACloneThatNobodyHasRequestedIsNoObstacle() {
    request.refused(f.seen(), NO_ROOM);

    assertThat(request.obstacle()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # warning,       keys,     stays stopped
          REINIT_PENDING,  ,         true
          LIBRARY_MISSING, ,         false
          REINIT_PENDING,  sync,     true
          REINIT_PENDING,  last=a,   false
          REINIT_PENDING,  sync=b a, false
          REINIT_PENDING,  sync=a -, false
          """)
  void p15CondemnedDataStayStoppedUnlessTheyMayHaveTheOnlyCopyOfACommit(
      ProblemCode warning, @Nullable String keys, boolean staysStopped) {
    f.reinit = true;
    f.warnings = List.of(Problem.of(warning, "a warning"));
    f.putAll(keys);

    assertThat(CloneRequest.keepsStopped(f.seen())).isEqualTo(staysStopped);
  }

  private void refuse() {
    f.reinit = true;
    assertThat(request.update(f.seen())).isTrue();
    request.refused(f.seen(), NO_ROOM);
  }
}
