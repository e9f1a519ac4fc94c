package org.rale.raled.startup.rejoin;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.rale.raled.members.MemberAddress;
import org.rale.request.Request;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the cluster to add this node, which is already running as a new one, until that has
 * succeeded.
 */
final class JoinAttempts {
  private static final Logger log = LoggerFactory.getLogger(JoinAttempts.class);

  /** How long one ADD may take. The node must have copied the data within this time. */
  private static final int ADD_MS = 600_000;

  private static final int FIRST_PAUSE_MS = 500;
  private static final int LAST_PAUSE_MS = 30_000;

  private final MemberConnection.OwnIds ownIds;
  private final List<MemberAddress> servers;
  private final Request.Add add;
  private String lastFailure = "";

  JoinAttempts(MemberConnection.OwnIds ownIds, List<MemberAddress> servers, Request.Add add) {
    this.ownIds = ownIds;
    this.servers = List.copyOf(servers);
    this.add = add;
  }

  /**
   * Returns true once the node is a voting member, or false after {@code stop} was counted down.
   */
  boolean run(CountDownLatch stop) throws InterruptedException {
    int pauseMs = FIRST_PAUSE_MS;
    while (stop.getCount() > 0) {
      for (MemberAddress server : servers) {
        if (askToAdd(server)) {
          log.info("node {} is a voting member again: rejoined", add.id());
          return true;
        }
      }
      stop.await(pauseMs, TimeUnit.MILLISECONDS);
      pauseMs = Math.min(2 * pauseMs, LAST_PAUSE_MS);
    }
    return false;
  }

  private boolean askToAdd(MemberAddress server) {
    try (MemberConnection member = MemberConnection.connect(server, ownIds)) {
      log.info("asking {} to ADD node {}", server, add.id());
      member.ask(add, ADD_MS);
      return true;
    } catch (ServerUnavailableException | RejoinException | IOException e) {
      String failure = server + ": " + MembershipCheck.reason(e);
      if (!failure.equals(lastFailure)) {
        log.warn("node {} is not taken in yet, and asks again: {}", add.id(), failure);
        lastFailure = failure;
      }
      return false;
    }
  }
}
