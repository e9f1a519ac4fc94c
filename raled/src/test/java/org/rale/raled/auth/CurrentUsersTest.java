package org.rale.raled.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.rale.access.Users;
import org.rale.access.UsersFormat;
import org.rale.access.UsersKey;
import org.rale.bytes.Bytes;
import org.rale.request.ErrorCode;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** How a node follows the users in its table. */
final class CurrentUsersTest {
  private static final Users OLD = Users.NONE.withNodeKey(Bytes.utf8("old"));
  private static final Users NEW = Users.NONE.withNodeKey(Bytes.utf8("new"));
  private static final Failed NO_LEADER = Failed.of(ErrorCode.NO_LEADER, "no leader");

  /** Longer than the pause between two looks at the table. */
  private static final int PAUSE_MS = 210;

  private final List<Consumer<Response>> reads = new ArrayList<>();
  private long applied = 5;
  private final CurrentUsers users =
      new CurrentUsers((_, _, reply) -> reads.add(reply), () -> applied, Runnable::run, () -> {});

  private static Response value(Users stored, long revision) {
    return new Response.Value(UsersFormat.write(stored), revision, 1, 1);
  }

  private void refresh(Response response) {
    List<Response> passedOn = new ArrayList<>();
    users.refresh(1_000, passedOn::add);
    reads.removeLast().accept(response);
    assertThat(passedOn).containsExactly(response);
  }

  private void turnLater() throws InterruptedException {
    Thread.sleep(PAUSE_MS);
    users.turned();
  }

  @Test
  void S_27_lateReplyDoesNotBringBackOlderUsers() {
    assertThat(users.revision()).isEqualTo(-1);
    refresh(value(NEW, 4));
    refresh(value(OLD, 3));
    refresh(Failed.keyNotFound(UsersKey.KEY));
    users.learn(new CurrentUsers.Known(4, OLD, null));
    assertThat(users.all()).isEqualTo(NEW);
    assertThat(users.revision()).isEqualTo(4);
  }

  @Test
  void onlyTheClustersReplyConfirmsTheUsers() {
    refresh(NO_LEADER);
    assertThat(users.known()).isNull();
    refresh(Failed.of(ErrorCode.NOT_MEMBER, "in no cluster"));
    assertThat(users.revision()).isZero();
    assertThat(users.isConfirmed()).isFalse();
    refresh(Failed.keyNotFound(UsersKey.KEY));
    assertThat(users.isConfirmed()).isTrue();
  }

  @Test
  void tableIsReadAgainOnlyAfterAChangeOrAFailure() throws InterruptedException {
    users.turned();
    reads.removeLast().accept(value(OLD, 3));
    turnLater();
    assertThat(reads).isEmpty();

    applied++;
    users.turned();
    reads.removeLast().accept(NO_LEADER);
    turnLater();
    reads.removeLast().accept(value(NEW, 6));
    assertThat(users.all()).isEqualTo(NEW);
  }
}
