package org.rale.sim;

import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Checks that a node answers a read only after applying everything that any node had applied when
 * the read was sent, whatever its key (S-12). Client histories alone reveal a stale read only if
 * its key was written at just the wrong time.
 */
final class FreshReads {
  void answered(NodeProcess process, Request request, long appliedBefore, Response response) {
    // The leader decides whether a lease is alive, whichever node is asked.
    boolean reads =
        request.isRead()
            && !(request instanceof Request.LeaseKeepAlive)
            && !(request instanceof Request.LeaseTime)
            && !(request instanceof Request.WatchLeader)
            && !(request instanceof Request.Watch watch && watch.from() >= 0);
    boolean local =
        (request instanceof Request.Get get && get.local())
            || (request instanceof Request.Read read && read.local());
    boolean told =
        !(response instanceof Response.Failed failed) || failed.code() == ErrorCode.KEY_NOT_FOUND;
    long applied = process.replica().raftStatus().appliedIndex();
    if (reads && !local && told && applied < appliedBefore) {
      throw new SimFailure(
          "node "
              + process.id()
              + " answers "
              + request
              + " from a table at index "
              + applied
              + ", and "
              + appliedBefore
              + " had been applied when it was asked");
    }
  }
}
