package org.rale.pg.store;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Repeats a request that no raled has carried out, so that an election does not end an hour's work.
 * A change whose outcome is unknown is never repeated.
 */
public record PatientChannel(ClusterStore.Channel channel, Duration patience)
    implements ClusterStore.Channel {
  private static final Duration PAUSE = Duration.ofMillis(200);

  @Override
  public Response ask(Request request) throws Failure {
    Deadline deadline = Deadline.in(patience);
    while (true) {
      try {
        return channel.ask(request);
      } catch (Failure e) {
        if (e.code() != ErrorCode.NO_LEADER || deadline.isOver()) {
          throw e;
        }
        LockSupport.parkNanos(PAUSE.toNanos());
      }
    }
  }

  @Override
  public @Nullable Object connection() {
    return channel.connection();
  }
}
