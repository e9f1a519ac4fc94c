package org.rale.ralectrl.lock;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.Deadline;
import org.rale.client.connection.ServerReply;
import org.rale.client.output.Failure;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Keeps a lease alive through outages.
 *
 * <p>Unlike {@link Supervisor}, it does not give up when the ttl has passed. Only the cluster knows
 * whether the lease is lost, because leases do not expire while there is no leader.
 */
public final class LeaseKeeper {
  private final ClusterClient client;
  private final long lease;
  private final Outage outage;
  private Duration replyTimeout;
  private Deadline due = Deadline.in(Duration.ZERO);

  /**
   * @param firstTimeout how long to wait for a reply while the ttl is unknown
   */
  public LeaseKeeper(ClusterClient client, long lease, Duration firstTimeout, Outage outage) {
    this.client = client;
    this.lease = lease;
    this.replyTimeout = firstTimeout;
    this.outage = outage;
  }

  /**
   * Waits until a renewal is due, and repeats it until it succeeds.
   *
   * @throws Failure with LEASE_NOT_FOUND if the lease is lost; or as {@link Outage} decides
   */
  public ServerReply renew() throws Failure {
    while (!due.isOver()) {
      LockSupport.parkNanos(due.nanos() - System.nanoTime());
    }
    while (true) {
      long sent = System.nanoTime();
      try {
        ServerReply reply = client.ask(new Request.LeaseKeepAlive(lease), replyTimeout);
        Duration ttl = Duration.ofMillis(reply.as(Response.LeaseKept.class).ttlMs());
        outage.end();
        replyTimeout = LeaseSchedule.replyTimeout(ttl);
        due = new Deadline(sent + ttl.dividedBy(3).toNanos());
        return reply;
      } catch (Failure e) {
        outage.endure(e, sent);
      }
    }
  }
}
