package org.rale.sim;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.rale.bytes.Bytes;
import org.rale.clusterdb.VirtualStorage;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.replica.Admission;
import org.rale.replica.Replica;
import org.rale.replica.ReplicaInput;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.Handshake;
import org.rale.wire.Identity;

/**
 * After the faults of some runs, a member's machine is rebuilt and told to found a cluster. Its
 * former peers call it at once, or after a partition or a restart. Two clusters that claim it must
 * not both go on serving, unless the administrator wants that (S-22).
 */
final class RebuiltNode {
  enum Case {
    CALLED_IN_TIME,
    CALLED_LATE,
    RESTORED,
    /** It was removed first, and is then the target of mistaken ADDs. */
    REMOVED
  }

  private static final long SALT = 0x72_6562_7569_6c74L;

  /** Enough to found a cluster and lead it. */
  private static final int FOUNDING_MS = StandaloneNode.FOUNDING_WAIT_MS + 700;

  /** Both sides must notice the conflict within this time of connecting. */
  private static final int NOTICE_MS = 4_500;

  private static final Bytes KEY = Bytes.utf8("rebuilt");

  private final World world;
  private final Dice dice;
  private final Map<Integer, Long> nextCall = new HashMap<>();

  RebuiltNode(long seed, World world) {
    this.world = world;
    this.dice = new Dice(seed ^ SALT);
  }

  /** Returns whether this run had such a node. It leaves the cluster in no particular state. */
  boolean judge() {
    // An operator who wants certain members would add a removed node again.
    if (!dice.chance(0.15) || !world.isComplete(2) || world.operator().wanted() != null) {
      return false;
    }
    world.saw(CoveragePoint.REBUILT);
    judge(dice.pick(List.of(Case.values())), dice.chance(0.5));
    return true;
  }

  /**
   * @param listed whether the node founds by {@code cluster_members} instead of ADD
   */
  void judge(Case kind, boolean listed) {
    Machine machine = dice.pick(world.members()).machine;
    world.trace.add("node", machine.id, "is rebuilt:", kind);
    if (kind == Case.REMOVED) {
      remove(machine.id);
    }
    machine.decommission();
    StandaloneNode node =
        new StandaloneNode(
            world,
            machine.config(),
            listed ? List.of(Machine.member(machine.id)) : List.of(),
            kind == Case.RESTORED ? machine.copyOfDisk() : new VirtualStorage(dice.generator()),
            dice);
    if (kind == Case.RESTORED) {
      node.forceNewCluster();
    } else if (!listed) {
      node.submit(Operator.add(machine.id));
    }
    run(node, FOUNDING_MS, kind == Case.CALLED_IN_TIME);
    switch (kind) {
      case CALLED_IN_TIME ->
          require(!node.replica().identity().inCluster(), "founds a second cluster");
      case CALLED_LATE -> callLate(node);
      case RESTORED -> callRestored(node);
      case REMOVED -> addByMistake(node, machine.id);
    }
  }

  private void remove(int id) {
    for (int attempt = 0; world.judges.applied.membership().contains(id); attempt++) {
      require(attempt < 10, "is not removed");
      dice.pick(world.members()).submit(new Request.Remove(id), 1_000, response -> {});
      world.schedule.runUntil(world.schedule.now() + 1_200_000);
    }
  }

  private void callLate(StandaloneNode node) {
    require(serves(node), "founds no cluster, although nobody calls");
    for (NodeProcess peer : world.members()) {
      if (dice.chance(0.3)) {
        peer.machine.crash(dice.chance(0.5));
        peer.machine.start();
      }
    }
    if (dice.chance(0.5)) {
      node.losePowerAndStart();
    }
    run(node, NOTICE_MS, true);
    require(!serves(node), "serves a second cluster, although the first one calls");
    requireWarnings(node);
    node.losePowerAndStart();
    run(node, 500, false);
    require(!serves(node), "serves its second cluster again after a restart");
    node.forceNewCluster();
    callRestored(node);
  }

  private void callRestored(StandaloneNode node) {
    run(node, NOTICE_MS, true);
    require(serves(node), "is stopped by the cluster that it was meant to replace");
    requireWarnings(node);
  }

  private void addByMistake(StandaloneNode node, int id) {
    for (int ms = 0; ms < NOTICE_MS; ms += 500) {
      dice.pick(world.members()).submit(Operator.add(id), 1_000, response -> {});
      run(node, 500, true);
    }
    require(serves(node), "is stopped by a cluster that has removed it");
    require(!warns(node.replica()), "warns of a cluster that has removed it");
  }

  private void requireWarnings(StandaloneNode node) {
    require(warns(node.replica()), "does not report the first cluster");
    for (NodeProcess peer : world.members()) {
      require(warns(peer.replica()), "is not reported by node " + peer.id());
    }
  }

  private static boolean warns(Replica node) {
    return node.status().fields().stream()
        .anyMatch(field -> field.name().equals("cluster_warning"));
  }

  private static boolean serves(StandaloneNode node) {
    boolean writes =
        node.ask(new Request.Change(new StoreCommand.Put(Origin.NONE, KEY, KEY)))
            instanceof Response.Stored;
    boolean reads = node.ask(new Request.Get(KEY, true)) instanceof Response.Value;
    require(writes == reads, "serves only one of reads and writes");
    return writes;
  }

  private void run(StandaloneNode node, int ms, boolean reachable) {
    int id = node.replica().identity().nodeId();
    for (int passed = 0; passed < ms; passed += Plan.TICK_MS) {
      world.schedule.runUntil(world.schedule.now() + Plan.TICK_MS * 1_000);
      node.deliver(new ReplicaInput.Tick());
      long now = world.schedule.now();
      for (NodeProcess peer : world.inCluster()) {
        if (reachable
            && peer.wants(id)
            && now
                >= nextCall.computeIfAbsent(peer.id(), each -> now + dice.between(0, 1_000_000))) {
          nextCall.put(peer.id(), now + dice.between(500_000, 1_000_000));
          call(peer, node);
        }
      }
    }
  }

  /** Simulates one handshake between the two nodes' transports. */
  private static void call(NodeProcess peer, StandaloneNode node) {
    Identity caller = peer.clusterView().self();
    int id = node.replica().identity().nodeId();
    Optional<Handshake.Refused> refused = Admission.judge(node.replica().view(), caller);
    if (refused.isEmpty()) {
      node.deliver(new ReplicaInput.LinkUp(caller, 1));
      node.deliver(new ReplicaInput.LinkDown(peer.id()));
      return;
    }
    peer.deliver(new ReplicaInput.LinkRefused(id, refused.get()));
    if (peer.clusterView().claims(id)) {
      node.deliver(new ReplicaInput.Claimed(caller, true));
    }
  }

  private static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new SimFailure("the rebuilt node " + otherwise);
    }
  }
}
