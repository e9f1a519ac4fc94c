package org.rale.raled.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.request.ErrorCode;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

class StaleUsersGateTest {
  private static final Response READ = Failed.keyNotFound(Bytes.EMPTY);

  /** The reads of the users that the node has been asked for. */
  private final List<Consumer<Response>> reads = new ArrayList<>();

  private final List<String> outcomes = new ArrayList<>();
  private long applied = 5;
  private final StaleUsersGate gate =
      new StaleUsersGate(
          new CurrentUsers(
              (request, timeoutMs, reply) -> reads.add(reply),
              () -> applied,
              Runnable::run,
              () -> {}),
          () -> applied);

  private void submit(String name) {
    gate.await(
        Caller.User.ofCertificate("bob"),
        1_000,
        leftMs -> outcomes.add(name),
        failed -> outcomes.add(name + " " + ((Failed) failed).code()));
  }

  @Test
  void S_27_requestsWaitForTheUsersAndKeepTheirOrder() {
    gate.leaderIs(-1, 1);
    submit("first");
    submit("second");
    gate.leaderIs(2, 1);
    submit("third");
    assertThat(outcomes).isEmpty();

    // This read began with the reconnection. The earlier ones may have been lost.
    reads.get(2).accept(READ);
    assertThat(outcomes).containsExactly("first", "second", "third");
    reads.get(0).accept(Failed.of(ErrorCode.TIMEOUT, "late"));
    assertThat(outcomes).hasSize(3);
  }

  @Test
  void requestFailsAsTheReadOfTheUsersDoes() {
    gate.leaderIs(-1, 1);
    submit("first");
    submit("second");
    reads.get(0).accept(Failed.of(ErrorCode.NO_LEADER, "no leader"));
    reads.get(1).accept(READ);
    assertThat(outcomes).containsExactly("first NO_LEADER", "second");
    assertThat(gate.isClosed()).as("there is still no leader").isTrue();
  }

  @Test
  void oneReadServesUntilTheLeaderChanges() {
    gate.leaderIs(2, 1);
    submit("first");
    reads.get(0).accept(READ);
    gate.leaderIs(2, 1);
    submit("second");
    assertThat(outcomes).containsExactly("first", "second");
    assertThat(reads).hasSize(1);

    gate.leaderIs(3, 2);
    assertThat(gate.isClosed()).isTrue();
    assertThat(gate.isBehindTable()).isFalse();
    applied++;
    assertThat(gate.isBehindTable()).isTrue();
  }

  @Test
  void usersAreReadAtANewLeaderOnlyForWaitingRequests() {
    assertThat(gate.isClosed()).isFalse();
    gate.leaderIs(2, 1);
    assertThat(reads).isEmpty();
    List<Integer> leftMs = new ArrayList<>();
    gate.await(Caller.User.ofCertificate("bob"), 60_000, leftMs::add, _ -> {});
    gate.leaderIs(-1, 2);
    assertThat(reads).hasSize(1);
    gate.leaderIs(3, 2);
    assertThat(reads).hasSize(2);
    reads.getLast().accept(READ);
    assertThat(leftMs.getFirst()).isBetween(30_000, 60_000);
  }
}
