package org.rale.raled.io;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Consumer;

/**
 * Resolves host names without blocking an event loop, since the system's resolver may take many
 * seconds when a name server is down. Numeric addresses need no lookup.
 */
public final class HostResolver implements AutoCloseable {
  /** Two, so that one name server that is down does not delay the names that others serve. */
  private static final int THREADS = 2;

  /**
   * More than one lookup for each peer. If the queue is full, the caller tries again later anyway.
   */
  private static final int MAX_WAITING = 256;

  /** The addresses, at least one, or the reason why there is none. */
  public sealed interface Answer {
    record Found(List<InetAddress> addresses) implements Answer {}

    record Unknown(String reason) implements Answer {}
  }

  private final GuardedLoop loop;
  private final ThreadPoolExecutor lookups;

  public HostResolver(GuardedLoop loop) {
    this.loop = loop;
    this.lookups = Workers.pool("rale-resolver", THREADS, MAX_WAITING);
  }

  /**
   * Resolves the host and calls {@code answer} on the event loop; for a numeric address, before
   * this method returns. Must be called on the event loop.
   */
  public void resolve(String host, Consumer<Answer> answer) {
    InetAddress numeric = NetUtil.createInetAddressFromIpAddressString(host);
    if (numeric != null) {
      answer.accept(
          LinkLocal.problem(host)
              .<Answer>map(Answer.Unknown::new)
              .orElseGet(() -> new Answer.Found(List.of(numeric))));
      return;
    }
    try {
      lookups.execute(() -> {
        Answer found = lookUp(host);
        loop.execute(() -> answer.accept(found));
      });
    } catch (RejectedExecutionException _) {
      answer.accept(new Answer.Unknown("too many lookups are waiting for the name server"));
    } catch (OutOfMemoryError _) {
      // Thrown as "unable to create native thread". The caller tries again later.
      answer.accept(new Answer.Unknown("could not start a thread to query the name server"));
    }
  }

  private static Answer lookUp(String host) {
    try {
      return new Answer.Found(List.of(InetAddress.getAllByName(host)));
    } catch (UnknownHostException _) {
      return new Answer.Unknown("host name \"" + host + "\" is not known to the name server");
    }
  }

  @Override
  public void close() {
    lookups.shutdownNow();
  }
}
