package org.rale.ralectrl.client;

import java.io.Closeable;
import java.time.Duration;
import java.util.List;
import org.rale.bytes.Bytes;
import org.rale.ralectrl.output.Failure;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Reports the changes to all keys with a prefix, each once and in order. It stays with one server
 * as long as that server has changes to report. A quiet server may be partitioned, so the watch
 * then resumes on the next server from the last revision.
 */
public final class KeyWatcher implements Closeable {
  /** The pause after each round in which no server gave a usable reply. */
  private static final long PAUSE_MS = 100;

  private final Servers servers;
  private final Bytes prefix;
  private final ConnectionSecurity access;
  private final Duration timeout;
  private int current;
  private SingleServerClient server;

  /**
   * All changes up to this revision have been reported; -1 until the first reply tells where to
   * start.
   */
  private long revision;

  /**
   * @param servers the servers, at least one, in the order to try them
   * @param from reports only changes with a higher revision; -1: only those from now on
   * @param timeout how long to keep trying while no server gives a usable reply
   */
  public KeyWatcher(
      List<ServerAddress> servers,
      ConnectionSecurity access,
      Bytes prefix,
      long from,
      Duration timeout) {
    this.servers = new Servers(servers);
    this.prefix = prefix;
    this.access = access;
    this.timeout = timeout;
    this.revision = from;
    this.server = new SingleServerClient(servers.get(0), access, timeout);
  }

  /**
   * Waits for the next changes, and returns at least one.
   *
   * @throws Failure with REVISION_TOO_OLD if the servers have forgotten the next changes; also if
   *     no server gave a usable reply within the timeout, or if one reported an error that the
   *     others would report too
   */
  public Response.Events next() throws Failure {
    while (true) {
      Response.Events events = ask();
      boolean firstReply = revision < 0;
      revision = Math.max(revision, events.revision());
      if (!events.changes().isEmpty()) {
        return events;
      }
      if (!firstReply && servers.size() > 1) {
        useNextServer();
      }
    }
  }

  /** Returns the first reply of any server that is not an error. */
  private Response.Events ask() throws Failure {
    Deadline deadline = Deadline.in(timeout);
    Request.Watch request = new Request.Watch(prefix, revision);
    while (true) {
      AttemptLog log = new AttemptLog(request, ClusterClient.seconds(timeout));
      ServerReply tooOld = null;
      int tooOldReplies = 0;
      for (int left = servers.size(); left > 0; left--) {
        ServerReply reply = server.attempt(request, deadline.part(left), log);
        if (reply != null) {
          if (!(reply.response() instanceof Response.Failed failed)) {
            return reply.as(Response.Events.class);
          }
          if (failed.code() == ErrorCode.REVISION_TOO_OLD) {
            // Another server may remember more changes.
            tooOld = reply;
            tooOldReplies++;
          } else if (!ClusterClient.shouldTryNextServer(reply, RetryRule.ALWAYS)) {
            throw AttemptLog.asFailure(reply, List.of());
          }
          log.refused(servers.get(current), reply);
          left += servers.addRecommendedBy(reply);
        }
        useNextServer();
      }
      if (tooOldReplies < servers.size()) {
        pause(deadline);
      }
      if (tooOldReplies == servers.size() || deadline.isOver()) {
        throw tooOld == null ? log.failure() : AttemptLog.asFailure(tooOld, List.of());
      }
    }
  }

  private void useNextServer() {
    server.close();
    current = (current + 1) % servers.size();
    server = new SingleServerClient(servers.get(current), access, timeout);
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
