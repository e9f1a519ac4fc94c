package org.rale.client.connection;

import java.io.Closeable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/** Sends the requests of a watch on a lasting connection, and moves on when a server fails. */
final class LongPoll implements Closeable {
  /** The pause after each round in which no server gave a usable reply. */
  private static final long PAUSE_MS = 100;

  /** A server that hangs is noticed after this time, however long the timeout is. */
  private static final Duration LONGEST_POLL = Duration.ofSeconds(10);

  /**
   * How long a server waits for a change after a failure. Only its reply ends the outage, and a
   * second outage must not be counted as part of the first.
   */
  private static final Duration FIRST_POLL = Duration.ofSeconds(1);

  /**
   * How long to look for a server with more history. Meanwhile the user misses changes, and the
   * servers that are down may never return.
   */
  private static final Duration TOO_OLD_PATIENCE = Duration.ofSeconds(5);

  private final ServerRing<ServerAddress> servers;
  private final ConnectionSecurity access;
  private final Duration timeout;
  private @Nullable SingleServerClient client;
  private @Nullable ServerReply lastReply;

  /**
   * @param servers at least one, in the order to try them
   * @param timeout how long to keep trying while no server gives a usable reply
   */
  LongPoll(List<ServerAddress> servers, ConnectionSecurity access, Duration timeout) {
    this.servers = new ServerRing<>(servers);
    this.access = access;
    this.timeout = timeout;
  }

  /**
   * Returns the first reply of any server that is not an error. The timeout begins when the current
   * server has failed, however long the request had waited there.
   *
   * @param request is called before each attempt
   * @throws Failure after the timeout, or if a server reports an error that all would report
   */
  ServerReply ask(Supplier<Request> request) throws Failure {
    Request first = request.get();
    Duration poll = shorter(timeout.dividedBy(servers.all().size()), LONGEST_POLL);
    ServerReply reply =
        attempt(servers.current(), first, poll, Deadline.in(poll), log(first), new ArrayList<>());
    if (reply == null) {
      servers.advance();
      reply = search(request);
    }
    lastReply = reply;
    return reply;
  }

  /** Goes round the servers until one gives a usable reply. */
  private ServerReply search(Supplier<Request> request) throws Failure {
    Deadline end = Deadline.in(timeout);
    ServerReply lastTooOld = null;
    while (true) {
      Deadline deadline = end;
      AttemptLog log = log(request.get());
      List<ServerReply> tooOld = new ArrayList<>();
      ServerReply reply =
          servers.tryEach((server, remaining) -> {
            Request next = request.get();
            // A watch without a revision waits for no change, but for a majority.
            boolean starts = next instanceof Request.Watch watch && watch.from() < 0;
            Duration wait = starts ? timeout : FIRST_POLL;
            Deadline part = deadline.part(remaining);
            return attempt(server, next, wait, tooOld.isEmpty() ? part : soon(part), log, tooOld);
          });
      if (reply != null) {
        return reply;
      }
      if (!tooOld.isEmpty()) {
        lastTooOld = tooOld.get(tooOld.size() - 1);
        end = soon(end);
      }
      boolean allTooOld = tooOld.size() == servers.all().size();
      if (!allTooOld) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(Math.min(PAUSE_MS, end.leftMs())));
      }
      if (allTooOld || end.isOver()) {
        throw lastTooOld == null ? log.failure() : AttemptLog.asFailure(lastTooOld, List.of());
      }
    }
  }

  private static Deadline soon(Deadline latest) {
    return latest.leftMs() > TOO_OLD_PATIENCE.toMillis() ? Deadline.in(TOO_OLD_PATIENCE) : latest;
  }

  private static Duration shorter(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  private AttemptLog log(Request request) {
    return new AttemptLog(request, ClusterClient.seconds(timeout));
  }

  /**
   * @param wait how long the server may wait for a change
   */
  private @Nullable ServerReply attempt(
      ServerAddress server,
      Request request,
      Duration wait,
      Deadline deadline,
      AttemptLog log,
      List<ServerReply> tooOld)
      throws Failure {
    if (client == null) {
      client = new SingleServerClient(server, access, timeout);
    }
    ServerReply reply = client.attempt(request, wait, deadline, log);
    if (reply != null) {
      if (!(reply.response() instanceof Response.Failed failed)) {
        return reply;
      }
      if (failed.code() == ErrorCode.REVISION_TOO_OLD) {
        // Another server may remember more changes.
        tooOld.add(reply);
      } else if (!ClusterClient.shouldTryNextServer(reply, RetryRule.ALWAYS)) {
        throw AttemptLog.asFailure(reply, List.of());
      }
      log.refused(server, reply);
      // A watch of the leader reports the view of the servers that the user named.
      if (request instanceof Request.Watch) {
        servers.addAll(reply.recommended());
      }
    }
    close();
    return null;
  }

  /** Returns the last reply of the current server; null if it has not replied yet. */
  @Nullable ServerReply lastReply() {
    return lastReply;
  }

  /** Returns the server that gave the last reply. */
  ServerAddress server() {
    return servers.current();
  }

  /** Moves to the next server, if there is another. */
  void useNextServer() {
    if (servers.all().size() > 1) {
      close();
      servers.advance();
    }
  }

  @Override
  public void close() {
    if (client != null) {
      client.close();
    }
    client = null;
    lastReply = null;
  }
}
