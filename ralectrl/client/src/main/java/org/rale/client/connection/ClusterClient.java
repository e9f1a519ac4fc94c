package org.rale.client.connection;

import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.dstore.Origin;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Sends a request to one server after another until one gives a usable reply or the deadline
 * passes.
 *
 * <p>Each server gets an equal share of the remaining time, so that one that never replies does not
 * use up all of it. If a request was sent but no reply came, the client retries it at the next
 * server, and after the last one at the first again, unless {@link RetryRule} forbids that. A
 * retried change keeps its client id and sequence number and says that it is a retry, so the
 * cluster applies it only once (S-15).
 *
 * <p>A request that can't be retried is sent only to a server that has just answered, and
 * preferably to one that has a leader.
 *
 * <p>A server that is cut off from the leader recommends others that are not. They are tried after
 * those that the user named. The next request starts with the server that replied to the last one.
 *
 * <p>This class is thread-safe.
 */
public final class ClusterClient {
  /**
   * How often to go through the servers. The second pass takes place only if a server may have
   * received the request, but the outcome is unknown, or if a server was passed over.
   */
  private static final int MAX_PASSES = 2;

  /** An older index makes it likelier that the cluster can no longer judge a retry. */
  private static final Duration STATUS_INTERVAL = Duration.ofMillis(200);

  /** A log index that a server had applied, and until when it may stand for the present one. */
  private record Applied(long index, Deadline expiry) {}

  private final List<ServerAddress> listed;
  private final ConnectionSecurity access;
  private final Duration timeout;
  private final @Nullable KeptConnection kept;

  /** The servers in the order to try them. The one that replied last comes first. */
  private volatile List<ServerAddress> addresses;

  /** From the last STATUS on the kept connection. */
  private volatile @Nullable Applied recent;

  /**
   * @param addresses the servers, at least one, in the order to try them
   * @param timeout the time limit of a request, for all servers together
   */
  public ClusterClient(List<ServerAddress> addresses, ConnectionSecurity access, Duration timeout) {
    this(addresses, access, timeout, null);
  }

  /**
   * @param kept null if each request is to open a connection of its own
   */
  public ClusterClient(
      List<ServerAddress> addresses,
      ConnectionSecurity access,
      Duration timeout,
      @Nullable KeptConnection kept) {
    this.kept = kept;
    this.listed = List.copyOf(addresses);
    this.addresses = listed;
    this.access = access;
    this.timeout = timeout;
  }

  /**
   * Sends the request and returns the reply.
   *
   * @throws Failure if no server gave a usable reply, or if the reply is an error
   */
  public ServerReply ask(Request request) throws Failure {
    return ask(request, timeout);
  }

  /** Like {@link #ask(Request)}, but with its own timeout. */
  public ServerReply ask(Request request, Duration limit) throws Failure {
    return new Call(request, limit).run();
  }

  /**
   * Like {@link #ask(Request)}, but tells each server to take exactly this time, and no share of
   * the timeout. The timeout comes on top, for reaching a server. For requests that may be retried.
   */
  public ServerReply askAllowing(Request request, Duration serverTime) throws Failure {
    Call call = new Call(request, serverTime.plus(timeout));
    call.serverTime = serverTime;
    return call.run();
  }

  /** A server, and its reply to STATUS. */
  public record Member(ServerAddress server, ServerReply status) {}

  /**
   * Returns the first of the given servers that answers and is in a cluster, or else the first that
   * answers. It asks no server that another recommends.
   *
   * @throws Failure if none answers
   */
  public Member member() throws Failure {
    Call call = new Call(new Request.Status(), timeout);
    call.seeksMember = true;
    ServerReply status = call.run();
    return call.outsider != null && isInNoCluster(status)
        ? call.outsider
        : new Member(call.servers.current(), status);
  }

  /** Returns whether a reply to STATUS comes from a node that awaits its ADD, or was removed. */
  private static boolean isInNoCluster(ServerReply reply) {
    return reply.response() instanceof Response.StatusReport status
        && (status.number("cluster_size") <= 0 || "removed".equals(status.text("state")));
  }

  /** One request with all its attempts. */
  private final class Call implements ServerRing.Attempt<ServerAddress, ServerReply> {
    private final ServerRing<ServerAddress> servers = new ServerRing<>(addresses);
    private final Deadline deadline;
    private final RetryRule rule;
    private final AttemptLog log;
    private Request next;
    private boolean anotherPass = true;
    private int pass;
    private boolean seeksMember;

    /** How long each server may take; null for its share of the remaining time. */
    private @Nullable Duration serverTime;

    /** The first server that {@link #seeksMember} has passed over. */
    private @Nullable Member outsider;

    Call(Request request, Duration limit) {
      deadline = Deadline.in(limit);
      rule = RetryRule.of(request);
      log = new AttemptLog(request, seconds(limit));
      next = request instanceof Request.Change change ? new ChangeNumbers().next(change) : request;
    }

    ServerReply run() throws Failure {
      for (; pass < MAX_PASSES && anotherPass; pass++) {
        anotherPass = false;
        ServerReply reply = servers.tryEach(this);
        if (reply != null) {
          addresses = servers.fromCurrent();
          return successOf(log, servers.current(), reply);
        } else if (outsider != null) {
          return outsider.status();
        }
      }
      throw log.failure();
    }

    @Override
    public @Nullable ServerReply at(ServerAddress server, int remaining) throws Failure {
      if (deadline.isOver()) {
        return null;
      }
      Deadline part =
          serverTime == null
              ? deadline.part(remaining)
              : Deadline.in(serverTime.plus(timeout.dividedBy(listed.size())));
      Attempt attempt = attempt(server, part, /* hasChoice= */ pass == 0 && remaining > 1);
      ServerReply reply = attempt.reply();
      if (reply != null) {
        if (seeksMember && isInNoCluster(reply)) {
          outsider = outsider == null ? new Member(server, reply) : outsider;
          return null;
        } else if (next.awaitsNews()
            && !listed.contains(server)
            && reply.response() instanceof Response.Failed failed
            && failed.code() == ErrorCode.FORBIDDEN) {
          // The user's own server, such as a control socket, may be of use again in a moment.
          log.note(server, failed.text());
          return null;
        } else if (!shouldTryNextServer(reply, rule) || hasWaitedInVain(reply)) {
          return reply;
        }
        log.refused(server, reply);
        servers.addAll(seeksMember ? List.of() : reply.recommended());
      } else if (attempt.sent()) {
        log.noReply(server, Objects.requireNonNull(attempt.error()));
        if (rule == RetryRule.NEVER) {
          throw log.failure();
        }
      } else {
        log.unreached(server, Objects.requireNonNull(attempt.error()));
      }
      if (attempt.sent() && next instanceof Request.Change change) {
        next = asRetry(change, attempt.appliedBefore());
      }
      anotherPass |= attempt.sent() && (reply == null || isUnknown(reply));
      return null;
    }

    /** A server that does not know yet whether anything has changed gives its revision. */
    private boolean hasWaitedInVain(ServerReply reply) {
      return serverTime != null
          && next instanceof Request.Wait
          && reply.response() instanceof Response.Failed failed
          && failed.code() == ErrorCode.TIMEOUT
          && failed.revision() == 0;
    }

    private Attempt attempt(ServerAddress server, Deadline part, boolean hasChoice) throws Failure {
      ServerConnection connection = kept == null ? null : kept.take(server);
      try {
        if (connection == null) {
          recent = null;
          connection = ServerConnection.open(server, access, part);
        }
        Attempt attempt = attempt(connection, part, hasChoice);
        ServerReply reply = attempt.reply();
        if (kept != null && reply != null && leavesConnectionUsable(reply)) {
          kept.keep(server, connection);
          connection = null;
        }
        return attempt;
      } catch (IOException e) {
        return new Attempt(null, false, e, 0);
      } finally {
        if (connection != null) {
          connection.close();
        }
      }
    }

    private Attempt attempt(ServerConnection connection, Deadline part, boolean hasChoice)
        throws IOException {
      if (rule != RetryRule.NEVER) {
        byte[] line =
            serverTime == null
                ? Protocol.write(next, part.leftMs())
                : Protocol.writeAllowing(next, serverTime);
        return next instanceof Request.Change change
            ? attemptChange(connection, change, line, part)
            : exchange(connection, next, line, part, 0);
      }
      // STOP is meant for this very node, however unwell it is.
      if (!(next instanceof Request.Stop)) {
        ServerReply status = probe(connection, new Request.Status(), part);
        if (!(status.response() instanceof Response.StatusReport report)) {
          return new Attempt(status, false, null, 0);
        }
        if (hasChoice && "no_leader".equals(report.text("state"))) {
          anotherPass = true;
          return new Attempt(null, false, new IOException("it knows of no leader"), 0);
        }
      }
      // From now on no other server can help, so this one may use all the remaining time.
      return attemptOther(connection, next, deadline);
    }
  }

  private static ServerReply successOf(AttemptLog log, ServerAddress server, ServerReply reply)
      throws Failure {
    if (!log.settlesOutcome(reply)) {
      log.refused(server, reply);
      throw log.failure();
    }
    if (reply.response() instanceof Response.Failed) {
      throw AttemptLog.asFailure(reply, List.of());
    }
    return reply;
  }

  /** Returns whether another server may give a better reply to the same request. */
  static boolean shouldTryNextServer(ServerReply reply, RetryRule rule) {
    if (!(reply.response() instanceof Response.Failed failed)) {
      return false;
    }
    return switch (failed.code()) {
      case NO_LEADER, NOT_MEMBER, SHUTTING_DOWN, OVERLOADED -> true;
      case TIMEOUT -> rule != RetryRule.NEVER;
      case UNKNOWN_OUTCOME -> rule == RetryRule.DEDUPLICATED;
      default -> false;
    };
  }

  /** After any other error, the server may be about to close the connection. */
  private static boolean leavesConnectionUsable(ServerReply reply) {
    return !(reply.response() instanceof Response.Failed failed)
        || failed.code() == ErrorCode.KEY_NOT_FOUND
        || failed.code() == ErrorCode.REVISION_MISMATCH;
  }

  private static boolean isUnknown(ServerReply reply) {
    return reply.response() instanceof Response.Failed failed
        && failed.code() == ErrorCode.UNKNOWN_OUTCOME;
  }

  /**
   * The result of sending the request to one server.
   *
   * @param reply the reply; null if none came
   * @param sent whether the server may have received the request
   * @param error why there is no reply; null if there is one
   * @param appliedBefore a log index that was applied before the change; 0 if unknown
   */
  private record Attempt(
      @Nullable ServerReply reply, boolean sent, @Nullable IOException error, long appliedBefore) {}

  /**
   * Sends a harmless request, to find out whether the server answers. An open connection does not
   * show that, because the kernel also accepts connections for a process that hangs.
   */
  static ServerReply probe(ServerConnection connection, Request request, Deadline deadline)
      throws IOException {
    Attempt attempt = attemptOther(connection, request, deadline);
    ServerReply reply = attempt.reply();
    if (reply == null) {
      throw Objects.requireNonNull(attempt.error());
    }
    return reply;
  }

  private static Attempt attemptOther(
      ServerConnection connection, Request request, Deadline deadline) {
    return exchange(connection, request, Protocol.write(request, deadline.leftMs()), deadline, 0);
  }

  private static Attempt exchange(
      ServerConnection connection, Request request, byte[] line, Deadline deadline, long applied) {
    ServerConnection.Exchange exchange = connection.exchange(line, 1, deadline);
    return exchange.lines().isEmpty()
        ? noReply(exchange, applied)
        : parsed(request, exchange.lines().getFirst(), applied);
  }

  /**
   * Sends the change with a STATUS before it, both in one write. A retry has to send the {@code
   * last_applied} of the STATUS reply, and this way it costs no extra round trip. On a kept
   * connection, a recent reply does as well.
   */
  private Attempt attemptChange(
      ServerConnection connection, Request.Change change, byte[] second, Deadline deadline) {
    Applied known = recent;
    if (known != null && !known.expiry().isOver()) {
      return exchange(connection, change, second, deadline, known.index());
    }
    Request.Status status = new Request.Status();
    byte[] first = Protocol.write(status, deadline.leftMs());
    byte[] both = Arrays.copyOf(first, first.length + second.length);
    System.arraycopy(second, 0, both, first.length, second.length);
    ServerConnection.Exchange exchange = connection.exchange(both, 2, deadline);
    if (exchange.lines().isEmpty()) {
      return noReply(exchange, 0);
    }
    try {
      ServerReply toStatus = Protocol.read(status, exchange.lines().get(0));
      long applied = Protocol.lastApplied(toStatus.response());
      if (exchange.lines().size() == 2) {
        recent =
            kept == null || applied == 0
                ? null
                : new Applied(applied, Deadline.in(STATUS_INTERVAL));
        return parsed(change, exchange.lines().get(1), applied);
      }
      if (toStatus.response() instanceof Response.Failed && !exchange.timedOut()) {
        // A server always answers STATUS. An error in its place means that the server refused the
        // connection and closed it, without looking at the change.
        return new Attempt(toStatus, false, null, 0);
      }
      return noReply(exchange, applied);
    } catch (IOException e) {
      return unreadable(e, 0);
    }
  }

  private static Attempt parsed(Request request, byte[] line, long applied) {
    try {
      return new Attempt(Protocol.read(request, line), true, null, applied);
    } catch (IOException e) {
      return unreadable(e, applied);
    }
  }

  private static Attempt unreadable(IOException error, long applied) {
    return new Attempt(null, !(error instanceof Protocol.HttpReplyException), error, applied);
  }

  private static Attempt noReply(ServerConnection.Exchange exchange, long applied) {
    return new Attempt(null, exchange.sent(), exchange.error(), applied);
  }

  /**
   * Marks the change as a retry. Later retries keep the log index of the first one, because a newer
   * index may already include the change.
   */
  private static Request.Change asRetry(Request.Change change, long appliedBefore) {
    Origin first = change.command().origin();
    if (first.retry()) {
      return change;
    }
    Origin retry =
        new Origin(
            first.clientHigh(),
            first.clientLow(),
            first.sequence(),
            first.acknowledged(),
            /* retry= */ true,
            first.since() == 0 ? appliedBefore : first.since());
    return new Request.Change(change.command().withOrigin(retry));
  }

  /** Formats a duration for messages, such as "5 s" or "1500 ms". */
  public static String seconds(Duration timeout) {
    long ms = timeout.toMillis();
    return ms % 1000 == 0 ? ms / 1000 + " s" : ms + " ms";
  }
}
