package org.rale.sim;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/** The holder of one lease in a cluster that has recovered from the faults of the run. */
final class SingleLeaseClient {
  private static final int TIMEOUT_MS = 3_000;
  private static final long STEP_MICROS = 10_000;

  private final World world;
  private final Dice dice;
  private final long lease;
  private long renewedAt;
  private boolean abandoned;

  private SingleLeaseClient(World world, Dice dice, long lease) {
    this.world = world;
    this.dice = dice;
    this.lease = lease;
    this.renewedAt = world.schedule.now();
  }

  /** Runs the world until a lease is granted; null if the store refuses it, as a full one does. */
  static @Nullable SingleLeaseClient grant(World world, Dice dice, long ttlMs) {
    Response[] answer = new Response[1];
    long sent = world.schedule.now();
    Request grant = new Request.Change(new StoreCommand.LeaseGrant(Origin.NONE, ttlMs));
    dice.pick(world.members()).submit(grant, TIMEOUT_MS, response -> answer[0] = response);
    while (answer[0] == null) {
      world.schedule.runUntil(world.schedule.now() + STEP_MICROS);
    }
    if (!(answer[0] instanceof Response.LeaseGranted granted)) {
      return null;
    }
    world.judges.leases.kept(granted.lease(), sent, ttlMs);
    return new SingleLeaseClient(world, dice, granted.lease());
  }

  long lease() {
    return lease;
  }

  /** When the last renewal was confirmed. */
  long renewedAt() {
    return renewedAt;
  }

  /**
   * Renews the lease again and again, at any member that reaches the leader, until it is abandoned.
   */
  void keepAlive(long everyMicros) {
    NodeProcess leader = world.leader();
    List<NodeProcess> members =
        world.members().stream()
            .filter(each ->
                leader == null || each == leader || world.network.carries(leader.id(), each.id()))
            .toList();
    if (abandoned || members.isEmpty()) {
      return;
    }
    long sent = world.schedule.now();
    dice.pick(members)
        .submit(
            new Request.LeaseKeepAlive(lease),
            TIMEOUT_MS,
            response -> {
              if (response instanceof Response.LeaseKept kept) {
                renewedAt = world.schedule.now();
                world.judges.leases.kept(lease, sent, kept.ttlMs());
              } else if (((Response.Failed) response).code() == ErrorCode.LEASE_NOT_FOUND) {
                world.judges.leases.denied(lease);
              }
              world.schedule.after(everyMicros, () -> keepAlive(everyMicros));
            });
  }

  void abandon() {
    abandoned = true;
  }
}
