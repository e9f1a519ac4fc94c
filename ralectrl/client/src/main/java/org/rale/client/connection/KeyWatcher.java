package org.rale.client.connection;

import java.io.Closeable;
import java.time.Duration;
import java.util.List;
import org.rale.bytes.Bytes;
import org.rale.client.output.Failure;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Reports the changes to all keys with a prefix, each once and in order. If a server fails or can't
 * tell what has changed, the watch resumes at another one from the last revision.
 */
public final class KeyWatcher implements Closeable {
  private final LongPoll poll;
  private final Bytes prefix;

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
    this.poll = new LongPoll(servers, access, timeout);
    this.prefix = prefix;
    this.revision = from;
  }

  /**
   * Waits for the next changes, and returns none if a server has seen none for a while.
   *
   * @throws Failure with REVISION_TOO_OLD if the servers have forgotten the next changes; also if
   *     no server gave a usable reply within the timeout, or if one reported an error that the
   *     others would report too
   */
  public Response.Events next() throws Failure {
    Response.Events events =
        poll.ask(() -> new Request.Watch(prefix, revision)).as(Response.Events.class);
    if (events.changes().isEmpty() && revision >= 0) {
      // A quiet server may not have noticed yet that it is cut off.
      poll.useNextServer();
    }
    revision = Math.max(revision, events.revision());
    return events;
  }

  @Override
  public void close() {
    poll.close();
  }
}
