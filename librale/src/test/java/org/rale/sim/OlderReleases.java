package org.rale.sim;

import java.util.HashSet;
import java.util.Set;
import org.rale.dstore.StoreCodec;
import org.rale.raft.Entry;
import org.rale.raft.Message;
import org.rale.raft.Payload;
import org.rale.request.Request;
import org.rale.wire.HandshakeCodec;
import org.rale.wire.PeerMessage;

/**
 * In some runs, machines begin with release 0.9, and are upgraded one by one during the faults.
 * Only their links show that. No member may be sent what its release can't read (S-20).
 */
final class OlderReleases {
  private final World world;
  private final Dice dice;
  private final Set<Integer> older = new HashSet<>();

  OlderReleases(World world, Dice dice) {
    this.world = world;
    this.dice = dice;
  }

  void begin() {
    if (!dice.chance(0.3)) {
      return;
    }
    for (Machine machine : world.machines) {
      if (dice.chance(0.5)) {
        older.add(machine.id);
        long micros = dice.between(1, Math.max(1, world.plan.faultyMicros() - 1));
        world.schedule.after(micros, () -> upgrade(machine));
      }
    }
  }

  private void upgrade(Machine machine) {
    world.trace.add("node", machine.id, "is upgraded");
    older.remove(machine.id);
    NodeProcess process = machine.process();
    if (process != null) {
      world.network.ended(process);
    }
  }

  /** The version of a link between the two. */
  int version(int one, int other) {
    return older.contains(one) || older.contains(other)
        ? HandshakeCodec.RESERVE_VERSION - 1
        : HandshakeCodec.VERSION;
  }

  void sent(NodeProcess from, int to, PeerMessage message) {
    if (!older.contains(to)) {
      return;
    }
    if (message instanceof PeerMessage.Forward forward
        && forward.request() instanceof Request.Change change
        && (change.reserved() || change.needsLeaseKinds())) {
      throw new SimFailure("node " + to + " of 0.9 is sent " + change);
    }
    if (message instanceof PeerMessage.Raft raft
        && raft.message() instanceof Message.AppendRequest append
        && from.status().membership().contains(to)) {
      for (Entry entry : append.entries()) {
        if (entry.payload() instanceof Payload.Command command
            && command.bytes().at(0) >= StoreCodec.LEASE_KINDS_FORMAT) {
          throw new SimFailure("node " + to + " of 0.9 is sent entry " + entry.index());
        }
      }
    }
  }
}
