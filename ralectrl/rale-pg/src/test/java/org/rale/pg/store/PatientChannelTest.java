package org.rale.pg.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

final class PatientChannelTest {
  private static final Request REQUEST = new Request.LeaseKeepAlive(1);
  private static final Response RESPONSE = new Response.LeaseKept(1, 1000);

  @Test
  void requestIsRetriedAfterANoLeaderError() throws Failure {
    assertThat(failingOnce(ErrorCode.NO_LEADER, Duration.ofMinutes(1)).ask(REQUEST))
        .isEqualTo(RESPONSE);
  }

  @ParameterizedTest
  @EnumSource(names = "NO_LEADER", mode = EnumSource.Mode.EXCLUDE)
  void changeIsNotRetriedAfterAnyOtherError(ErrorCode code) {
    Request change = new Request.Change(new StoreCommand.LeaseGrant(Origin.NONE, 1000));
    assertThatThrownBy(() -> failingOnce(code, Duration.ofMinutes(1)).ask(change))
        .isInstanceOfSatisfying(Failure.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  @Test
  void requestIsNotRetriedAfterTheRetryTimeout() {
    assertThatThrownBy(() -> failingOnce(ErrorCode.NO_LEADER, Duration.ZERO).ask(REQUEST))
        .isInstanceOf(Failure.class);
  }

  private static PatientChannel failingOnce(ErrorCode code, Duration patience) {
    AtomicBoolean failed = new AtomicBoolean();
    return new PatientChannel(
        request -> {
          if (!failed.getAndSet(true)) {
            throw Failure.of(ExitCode.FAILED, code, "failed", List.of(), null);
          }
          return RESPONSE;
        },
        patience);
  }
}
