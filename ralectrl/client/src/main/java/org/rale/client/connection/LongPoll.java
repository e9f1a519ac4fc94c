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

/**
 * Sends the requests of a watch on a lasting connection, and moves on when a server fails. A server
 * that can't tell what has changed recommends other members, which are tried after the listed ones.
 */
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

  /** How long servers may put off the end of a watch by saying that they can't tell yet. */
  private static final Duration LONGEST_ELECTION = Duration.ofMinutes(1);

  private final List<ServerAddress> listed;
  private final ServerRing<ServerAddress> servers;
  private final ConnectionSecurity access;
  private final Duration timeout;
  private @Nullable SingleServerClient client;
  private @Nullable ServerReply lastReply;

  /** Whether a server of this round has said that it does not know yet whether it is up to date. */
  private boolean undecided;

  /**
   * @param servers at least one, in the order to try them
   * @param timeout how long to keep trying while no server gives a usable reply
   */
  LongPoll(List<ServerAddress> servers, ConnectionSecurity access, Duration timeout) {
    this.listed = List.copyOf(servers);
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
    Duration poll = shorter(timeout.dividedBy(listed.size()), LONGEST_POLL);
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
    Deadline electionEnd = Deadline.in(LONGEST_ELECTION);
    ServerReply lastTooOld = null;
    // The last round may be too short for any reply, and then tells nothing about the cause.
    AttemptLog telling = null;
    while (true) {
      undecided = false;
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
      if (telling == null || log.hasRefusal() || !telling.hasRefusal()) {
        telling = log;
      }
      if (!tooOld.isEmpty()) {
        lastTooOld = tooOld.getLast();
        end = soon(end);
      } else if (undecided && !electionEnd.isOver()) {
        // Only the server knows how long an election may take. After that time, it refuses.
        end = Deadline.in(timeout);
      }
      boolean allTooOld = tooOld.size() == servers.all().size();
      if (!allTooOld) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(Math.min(PAUSE_MS, end.leftMs())));
      }
      if (allTooOld || end.isOver()) {
        throw lastTooOld == null ? telling.failure() : AttemptLog.asFailure(lastTooOld, List.of());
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
    try {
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
        undecided |= failed.code() == ErrorCode.TIMEOUT && failed.revision() > 0;
        servers.addAll(reply.recommended());
        if (listed.contains(server)) {
          log.refused(server, reply);
        } else {
          log.note(server, failed.text());
        }
      }
    } catch (Failure e) {
      if (listed.contains(server)) {
        throw e;
      }
      // The user of a control socket may have no login or certificate for other members.
      log.note(server, e.text());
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

  /**
   * Moves to the next listed server, if there is another. Unlisted ones may be out of this client's
   * reach, so a visit would only delay the changes.
   */
  void useNextServer() {
    ServerAddress former = servers.current();
    servers.advance();
    if (!listed.contains(servers.current())) {
      servers.rewind();
    }
    if (!servers.current().equals(former)) {
      close();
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
