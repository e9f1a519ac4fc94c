package org.rale.sim;

import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Location;
import org.rale.replica.ReplicaInput;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/**
 * A TCP-like link between two processes. It keeps order, stalls while the path is cut, and breaks
 * if it stalls for too long. Messages in flight when it breaks may or may not arrive.
 */
final class Link {
  private static final long STUCK_MICROS = 600_000;
  private static final long RETRY_MICROS = 20_000;

  private record Waiting(long readyAt, PeerMessage message) {}

  /** One direction. */
  private final class Lane {
    final NodeProcess from;
    final NodeProcess to;
    final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    long lastReady;
    long stuckSince = -1;
    boolean pumping;
    boolean closed;

    /** The receiver's address that was last reported to the sender as reached. */
    @Nullable Location reached;

    Lane(NodeProcess from, NodeProcess to) {
      this.from = from;
      this.to = to;
    }

    void send(PeerMessage message) {
      lastReady = Math.max(lastReady, world.schedule.now() + world.network.delay());
      waiting.add(new Waiting(lastReady, Wire.overLink(message)));
      pumpIn(lastReady - world.schedule.now());
    }

    private void pumpIn(long micros) {
      if (!pumping) {
        pumping = true;
        world.schedule.after(
            micros,
            () -> {
              pumping = false;
              pump();
            });
      }
    }

    private void pump() {
      if (closed || waiting.isEmpty()) {
        return;
      }
      long now = world.schedule.now();
      if (world.network.isStuck(from.id(), to.id())) {
        stuckSince = stuckSince < 0 ? now : stuckSince;
        if (now - stuckSince > STUCK_MICROS) {
          Link.this.close();
        } else {
          pumpIn(RETRY_MICROS);
        }
        return;
      }
      stuckSince = -1;
      while (!waiting.isEmpty() && waiting.peek().readyAt() <= now) {
        to.deliver(new ReplicaInput.FromPeer(identity(from), waiting.remove().message()));
      }
      if (!waiting.isEmpty()) {
        pumpIn(waiting.peek().readyAt() - now);
      }
    }

    /** Drops the messages in flight on one of the two connections, and notifies the receiver. */
    void loseOne() {
      waiting.clear();
      world.schedule.after(
          dice.between(0, 50_000),
          () -> {
            if (!closed) {
              to.deliver(new ReplicaInput.LinkBroke(from.id()));
            }
          });
    }

    /** The receiver notices the close after a delay. */
    void close() {
      world.schedule.after(
          dice.chance(0.5) ? 0 : dice.between(0, 150_000),
          () -> {
            closed = true;
            to.deliver(new ReplicaInput.LinkDown(from.id()));
            ended();
          });
    }
  }

  final NodeProcess lower;
  final NodeProcess upper;
  private final World world;
  private final Dice dice;
  private final Identity lowerIdentity;
  private final Identity upperIdentity;
  private final Lane up;
  private final Lane down;
  private boolean closing;
  private int lanesClosed;

  Link(World world, NodeProcess lower, NodeProcess upper) {
    this.world = world;
    this.dice = world.dice.split();
    this.lower = lower;
    this.upper = upper;
    this.lowerIdentity = lower.clusterView().self();
    this.upperIdentity = upper.clusterView().self();
    this.up = new Lane(lower, upper);
    this.down = new Lane(upper, lower);
  }

  NodeProcess other(NodeProcess process) {
    return process == lower ? upper : lower;
  }

  /** Whether the process still has the identity with which it connected. */
  boolean isOf(NodeProcess process) {
    return identity(process).equals(process.clusterView().self());
  }

  /** The identity from the handshake. */
  private Identity identity(NodeProcess process) {
    return process == lower ? lowerIdentity : upperIdentity;
  }

  void send(NodeProcess from, PeerMessage message) {
    if (!closing) {
      (from == lower ? up : down).send(message);
    }
  }

  /** This end has dialled its own connection, or has dialled it again at another address. */
  void dialled(NodeProcess from, Location at) {
    Lane lane = from == lower ? up : down;
    if (!closing && !at.equals(lane.reached)) {
      lane.reached = at;
      from.deliver(new ReplicaInput.Reached(lane.to.id(), at));
    }
  }

  /** There are two connections between nodes, one dialled by each; one of them breaks. */
  void loseOne() {
    if (!closing) {
      world.saw(CoveragePoint.ONE_LINK_BROKEN);
      world.trace.add("one of two links between", lower.id(), "and", upper.id(), "breaks");
      up.loseOne();
      down.loseOne();
    }
  }

  void close() {
    if (!closing) {
      closing = true;
      world.saw(CoveragePoint.LINK_BROKEN);
      world.trace.add("link between", lower.id(), "and", upper.id(), "breaks");
      up.close();
      down.close();
    }
  }

  private void ended() {
    lanesClosed++;
    if (lanesClosed == 2) {
      world.network.gone(this);
    }
  }
}
