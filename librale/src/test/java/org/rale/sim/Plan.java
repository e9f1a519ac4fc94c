package org.rale.sim;

import java.util.List;

/**
 * The parameters of one run, drawn from its seed.
 *
 * @param nodes the number of machines; not all are members at all times
 * @param founders how many found the cluster together; 0 if node 1 founds it alone, by ADD. Never
 *     1: {@link RebuiltNode} covers that case
 * @param datagramLoss the probability that a datagram is lost
 * @param datagramDouble the probability that a datagram is duplicated
 * @param overLink the probability that a message uses the link instead of a datagram
 * @param networkMicros the typical network latency
 * @param diskMicros the typical duration of a sync
 * @param compactBytes the constant part of the RewriteLimits
 * @param trailingBytes see RaftSettings
 * @param maxAppendBytes see RaftSettings
 * @param maxSizeBytes 0 for unlimited
 * @param valueBytes the maximum length of a value
 * @param clients the number of clients
 * @param pipeline the maximum number of requests in flight per client
 * @param thinkMicros a client's delay between requests
 * @param keys the number of keys in use
 * @param faultMicros the time between faults
 * @param operatorMicros the time between operator actions
 * @param faultyMicros the duration of the fault phase
 * @param faults the kinds of faults
 * @param orders the kinds of operator actions. A run has either arbitrary removals or disk losses,
 *     never both, because a pending REMOVE could make a survivable loss fatal
 */
record Plan(
    int nodes,
    int founders,
    double datagramLoss,
    double datagramDouble,
    double overLink,
    long networkMicros,
    long diskMicros,
    long compactBytes,
    long trailingBytes,
    int maxAppendBytes,
    long maxSizeBytes,
    int valueBytes,
    int clients,
    int pipeline,
    long thinkMicros,
    int keys,
    long faultMicros,
    long operatorMicros,
    long faultyMicros,
    Swarm<Fault> faults,
    Swarm<OperatorAction> orders) {
  static final int TICK_MS = 10;
  static final int ELECTION_TICKS_MIN = 15;
  static final int ELECTION_TICKS_MAX = 30;
  static final int HEARTBEAT_TICKS = 5;

  /** A tenth of the daemon's: a run is short. */
  static final int STEADY_TICKS = 100;

  /** Returns this plan, restricted to the limits. */
  Plan within(ShrinkLimits limits) {
    faults.exclude(List.copyOf(limits.noFaults()));
    orders.exclude(List.copyOf(limits.noOrders()));
    return new Plan(
        nodes,
        founders,
        datagramLoss,
        datagramDouble,
        overLink,
        networkMicros,
        diskMicros,
        compactBytes,
        trailingBytes,
        maxAppendBytes,
        maxSizeBytes,
        valueBytes,
        Math.min(clients, limits.clients()),
        Math.min(pipeline, limits.pipeline()),
        thinkMicros,
        Math.min(keys, limits.keys()),
        faultMicros,
        operatorMicros,
        Math.min(faultyMicros, limits.faultyMicros()),
        faults,
        orders);
  }

  static Plan draw(Dice dice) {
    int nodes = 3 + dice.below(4);
    boolean removes = dice.chance(0.5);
    Swarm<Fault> faults = Swarm.draw(dice, Fault.values());
    Swarm<OperatorAction> orders = Swarm.draw(dice, OperatorAction.values());
    if (removes) {
      faults.exclude(List.of(Fault.ROT));
      orders.exclude(
          List.of(
              OperatorAction.EMPTY_DISK,
              OperatorAction.REPLACE,
              OperatorAction.REPLACE_MEANWHILE,
              OperatorAction.OLD_COPY,
              OperatorAction.RETIRED));
    } else {
      orders.exclude(List.of(OperatorAction.REMOVE, OperatorAction.REMOVE_LEADER));
    }
    return new Plan(
        nodes,
        dice.chance(0.5) ? 0 : Math.min(nodes, 2 + dice.below(4)),
        dice.chance(0.3) ? 0 : dice.below(30) / 100.0,
        dice.chance(0.5) ? 0 : 0.1,
        dice.chance(0.2) ? 1 : 0.1,
        dice.between(100, 5_000),
        dice.chance(0.2) ? dice.between(20_000, 60_000) : dice.between(200, 8_000),
        dice.between(500, 20_000),
        trailing(dice),
        dice.chance(0.5) ? 1 << 16 : (int) dice.between(1, 2_000),
        dice.chance(0.2) ? dice.between(1_000, 4_000) : 0,
        dice.chance(0.3) ? 2_000 : 40,
        2 + dice.below(4),
        dice.chance(0.5) ? 1 : 1 + dice.below(5),
        dice.between(1_000, 60_000),
        1 + dice.below(6),
        dice.between(100_000, 1_500_000),
        dice.between(300_000, 2_000_000),
        12_000_000,
        faults,
        orders);
  }

  /** Either tiny, so that lagging nodes need snapshots, or large enough for logs to conflict. */
  private static long trailing(Dice dice) {
    if (dice.chance(0.25)) {
      return 0;
    }
    return dice.chance(0.4) ? dice.between(0, 4_000) : dice.between(4_000, 60_000);
  }
}
