package org.rale.sim;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.replica.ReplicaInput;
import org.rale.wire.Handshake.Refusal;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/**
 * Models how a daemon treats a node of its cluster that has an unexpected disk. The node briefly
 * believes that it is connected, but the daemon accepts only the membership that names it (S-06).
 * All nodes are trusted here, as with a secret or TLS.
 */
final class Introductions {
  private static final long MOMENT_MICROS = 50_000;

  private record Trial(NodeProcess host, NodeProcess guest) {}

  private final World world;
  private final List<Trial> open = new ArrayList<>();
  private boolean begun;

  Introductions(World world) {
    this.world = world;
  }

  /** Called when the faults are over, so that the seeds of known bugs keep their faults. */
  void begin() {
    begun = true;
  }

  void refused(NodeProcess dialler, ReplicaInput.LinkRefused refused) {
    NodeProcess dialled = world.machine(refused.nodeId()).process();
    if (!begun || dialled == null || refused.refused().refusal() != Refusal.OTHER_INCARNATION) {
      return;
    }
    boolean itself = refused.refused().sender().nodeId() == dialler.id();
    Trial trial = itself ? new Trial(dialler, dialled) : new Trial(dialled, dialler);
    Identity host = trial.host().clusterView().self();
    if (host.inCluster()
        && host.clusterId() == trial.guest().clusterView().self().clusterId()
        && !open.contains(trial)) {
      open.add(trial);
      int priority = trial.host().machine.priority();
      trial.guest().deliver(new ReplicaInput.LinkUp(host, priority));
      world.schedule.after(MOMENT_MICROS, () -> end(trial));
    }
  }

  private void end(Trial trial) {
    open.remove(trial);
    if (!world.network.carries(trial.guest().id(), trial.host().id())) {
      trial.guest().deliver(new ReplicaInput.LinkDown(trial.host().id()));
    }
  }

  void sent(NodeProcess from, int to, PeerMessage message) {
    NodeProcess host = message instanceof PeerMessage.Members ? host(from, to) : null;
    if (host != null) {
      world.saw(CoveragePoint.INTRODUCED);
      host.deliver(new ReplicaInput.FromPeer(from.clusterView().self(), message));
    }
  }

  private @Nullable NodeProcess host(NodeProcess guest, int id) {
    return open.stream()
        .filter(trial -> trial.guest() == guest && trial.host().id() == id)
        .map(Trial::host)
        .findFirst()
        .orElse(null);
  }
}
