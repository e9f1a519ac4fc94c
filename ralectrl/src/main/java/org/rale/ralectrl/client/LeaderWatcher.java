package org.rale.ralectrl.client;

import java.io.Closeable;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.ralectrl.output.Failure;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Reports each change of the leader. It stays with one server as long as that server replies and
 * knows a leader, then moves to the next.
 *
 * <p>The reported terms never decrease: a lower term than the last reported one comes from a server
 * that lags behind, and is ignored.
 */
public final class LeaderWatcher implements Closeable {
  /** The pause after each round in which no server gave a usable reply. */
  private static final long PAUSE_MS = 100;

  private final List<ServerAddress> servers;
  private final ConnectionSecurity access;
  private final Duration timeout;
  private int current;
  private SingleServerClient server;

  /** The last reply of the current server; null if it was not asked yet. */
  private Response.@Nullable Leader lastReply;

  /** The last reported change; null if there was none yet. */
  private Response.@Nullable Leader lastReported;

  /**
   * @param servers the servers, at least one, in the order to try them
   * @param timeout how long to keep trying while no server gives a usable reply
   */
  public LeaderWatcher(List<ServerAddress> servers, ConnectionSecurity access, Duration timeout) {
    this.servers = List.copyOf(servers);
    this.access = access;
    this.timeout = timeout;
    this.server = new SingleServerClient(servers.get(0), access, timeout);
  }

  /**
   * Waits for the next change. The first call returns the current state.
   *
   * @throws Failure if no server gave a usable reply within the timeout, or if one reported an
   *     error that the others would report too
   */
  public ServerReply next() throws Failure {
    while (true) {
      ServerReply reply = ask();
      Response.Leader leader = (Response.Leader) reply.response();
      boolean unchanged = leader.equals(lastReply);
      lastReply = leader;
      if (isChange(leader)) {
        lastReported = leader;
        return reply;
      }
      // The server saw no change while it waited. If it knows no leader or lags behind, another
      // server may know more.
      if (unchanged && servers.size() > 1 && (leader.leaderId() < 0 || lagsBehind(leader))) {
        useNextServer();
      }
    }
  }

  /** Returns the first reply of any server that is not an error. */
  private ServerReply ask() throws Failure {
    Deadline deadline = Deadline.in(timeout);
    while (true) {
      AttemptLog log = new AttemptLog(new Request.WatchLeader(), ClusterClient.seconds(timeout));
      for (int left = servers.size(); left > 0; left--) {
        ServerReply reply = ask(deadline.part(left), log);
        if (reply != null) {
          return reply;
        }
        useNextServer();
      }
      pause(deadline);
      if (deadline.isOver()) {
        throw log.failure();
      }
    }
  }

  /** Returns the reply of the current server; null if another one may have a better one. */
  private @Nullable ServerReply ask(Deadline deadline, AttemptLog log) throws Failure {
    ServerReply reply = server.attempt(request(), deadline, log);
    if (reply == null || !(reply.response() instanceof Response.Failed)) {
      return reply;
    }
    if (!ClusterClient.shouldTryNextServer(reply, RetryRule.ALWAYS)) {
      throw AttemptLog.asFailure(reply, List.of());
    }
    log.refused(servers.get(current), reply);
    return null;
  }

  private Request.WatchLeader request() {
    Response.Leader known = lastReply != null ? lastReply : lastReported;
    return known == null
        ? new Request.WatchLeader()
        : new Request.WatchLeader(known.leaderId(), known.term());
  }

  private void useNextServer() {
    server.close();
    current = (current + 1) % servers.size();
    server = new SingleServerClient(servers.get(current), access, timeout);
    lastReply = null;
  }

  private boolean lagsBehind(Response.Leader leader) {
    return lastReported != null && leader.term() < lastReported.term();
  }

  /**
   * Returns whether this differs from the last reported change. A new term alone is no change as
   * long as there is no leader.
   */
  private boolean isChange(Response.Leader leader) {
    Response.Leader last = lastReported;
    if (last == null) {
      return true;
    }
    boolean same =
        leader.leaderId() == last.leaderId()
            && (leader.term() == last.term() || leader.leaderId() < 0);
    return !same && !lagsBehind(leader);
  }

  private static void pause(Deadline deadline) {
    try {
      Thread.sleep(Math.min(PAUSE_MS, deadline.leftMs()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    server.close();
  }
}
