package org.rale.client.connection;

import java.io.Closeable;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Reports each change of the leader. It stays with one server as long as that server replies and
 * knows a leader, then moves to the next.
 *
 * <p>The reported terms never decrease: a lower term than the last reported one comes from a server
 * that lags behind, and is ignored. The exception is a server whose own term has fallen, which
 * happens only if its cluster was replaced, as by a restore.
 */
public final class LeaderWatcher implements Closeable {
  private final LongPoll poll;

  /** The term in which each server last named a leader. */
  private final Map<ServerAddress, Long> terms = new HashMap<>();

  /** The last reply of each server. */
  private final Map<ServerAddress, Response.Leader> replies = new HashMap<>();

  /** What the server had replied before the latest request; null if that was its first. */
  private Response.@Nullable Leader previous;

  /** The last reported change; null if there was none yet. */
  private Response.@Nullable Leader lastReported;

  /**
   * @param servers the servers, at least one, in the order to try them
   * @param timeout how long to keep trying while no server gives a usable reply
   */
  public LeaderWatcher(List<ServerAddress> servers, ConnectionSecurity access, Duration timeout) {
    this.poll = new LongPoll(servers, access, timeout);
  }

  /**
   * Waits for the next change. The first call returns the current state.
   *
   * @throws Failure if no server gave a usable reply within the timeout, or if one reported an
   *     error that the others would report too
   */
  public ServerReply next() throws Failure {
    while (true) {
      ServerReply reply = poll.ask(this::request);
      Response.Leader leader = (Response.Leader) reply.response();
      replies.put(poll.server(), leader);
      boolean unchanged = leader.equals(previous);
      if (isInNewCluster(leader) || isChange(leader)) {
        lastReported = leader;
        return reply;
      }
      // The server saw no change while it waited. If it knows no leader or lags behind, another
      // server may know more.
      if (unchanged && (leader.leaderId() < 0 || lagsBehind(leader))) {
        poll.useNextServer();
      }
    }
  }

  private Request.WatchLeader request() {
    ServerReply last = poll.lastReply();
    previous = last == null ? null : (Response.Leader) last.response();
    Response.Leader known = previous != null ? previous : lastReported;
    Response.Leader earlier = replies.get(poll.server());
    if (earlier != null && earlier.leaderId() < 0 && !isChange(earlier)) {
      // Otherwise the server would repeat that at once, and its refusals would never add up.
      known = earlier;
    }
    return known == null
        ? new Request.WatchLeader()
        : new Request.WatchLeader(known.leaderId(), known.term());
  }

  /** Notes the server's term, and returns whether it has fallen. */
  private boolean isInNewCluster(Response.Leader leader) {
    if (leader.leaderId() < 0) {
      return false;
    }
    boolean fallen = leader.term() < terms.getOrDefault(poll.server(), 0L);
    if (fallen) {
      terms.clear();
    }
    terms.put(poll.server(), leader.term());
    return fallen;
  }

  private boolean lagsBehind(Response.Leader leader) {
    return lastReported != null && leader.term() < lastReported.term();
  }

  /**
   * Returns whether this differs from the last reported change. A new term alone is not a change as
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

  @Override
  public void close() {
    poll.close();
  }
}
