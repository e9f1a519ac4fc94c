package org.rale.raled.session;

import io.netty.channel.Channel;
import java.util.Optional;
import org.rale.bytes.Bytes;
import org.rale.raled.auth.Access;
import org.rale.raled.auth.Caller;
import org.rale.raled.io.RequestHandler;
import org.rale.request.Response.Failed;

/** Creates sessions for tests. */
public final class TestSessions {
  public static final long MEMORY_BYTES = 128 << 20;

  private TestSessions() {}

  /** The access of a cluster without users. It starts no thread before a password is checked. */
  public static Access noUsers() {
    return new Access(
        (request, timeoutMs, reply) -> reply.accept(Failed.keyNotFound(Bytes.EMPTY)),
        () -> 0,
        /* required= */ false,
        "");
  }

  public static SessionFactory of(RequestHandler node) {
    return new SessionFactory(noUsers(), connection -> node, MEMORY_BYTES, () -> 0);
  }

  /** Opens the session of a connection to {@code http_port}. */
  public static ClientSession http(SessionFactory sessions, Channel channel) {
    return sessions.open(channel, /* pipelined= */ false, Caller.NOBODY, proof -> Optional.empty());
  }

  /** Does the same for routes that submit nothing through the session. */
  public static ClientSession http(Channel channel) {
    return http(
        of((request, timeoutMs, reply) -> {
          throw new AssertionError(request);
        }),
        channel);
  }
}
