package org.rale.replica.node;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.replica.ReplicaConfig;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.HandshakeCodec;
import org.rale.wire.Identity;

/** Remembers which nodes are linked to this one, and why others are not. */
public final class Links {
  /**
   * How long the same refusal is not logged again, in milliseconds. A node that does not accept
   * this one dials it, is welcomed, and refuses, about once a second.
   */
  private static final long REPEAT_MS = 60_000;

  /** A refusal that was logged. */
  private record Logged(String reason, long tick) {}

  private final Map<Integer, Identity> up = new HashMap<>();

  /** BESIDE-0.9: the linked nodes that know neither the reserve nor table format 6. */
  private final Set<Integer> withoutReserve = new HashSet<>();

  /** The last node in a cluster that was linked to this one, or refused it. */
  private @Nullable Identity caller;

  private final Map<Integer, String> failures = new HashMap<>();
  private final Map<Integer, Refused> refusals = new HashMap<>();

  /** The last refusal that was logged for each node. */
  private final Map<Integer, Logged> logged = new HashMap<>();

  private final long repeatTicks;

  Links(ReplicaConfig config) {
    repeatTicks = config.ticks(REPEAT_MS);
  }

  /**
   * @param version the protocol version of the link
   */
  public void up(Identity peer, int version) {
    if (version < HandshakeCodec.RESERVE_VERSION) {
      withoutReserve.add(peer.nodeId());
    } else {
      withoutReserve.remove(peer.nodeId());
    }
    if (peer.inCluster()) {
      caller = peer;
    }
    up.put(peer.nodeId(), peer);
    failures.remove(peer.nodeId());
    refusals.remove(peer.nodeId());
  }

  public void down(int nodeId) {
    up.remove(nodeId);
    withoutReserve.remove(nodeId);
  }

  /** Whether the node is linked, and knows neither the reserve nor table format 6. */
  public boolean lacksReserve(int nodeId) {
    return withoutReserve.contains(nodeId);
  }

  boolean anyLacksReserve() {
    return !withoutReserve.isEmpty();
  }

  public void failed(int nodeId, String reason) {
    failures.put(nodeId, reason);
  }

  /**
   * Takes note of a refusal. Returns whether to log it: its reason is another one than last time,
   * or was logged a while ago.
   */
  public boolean refused(int nodeId, Refused refused, long tick) {
    refusals.put(nodeId, refused);
    if (refused.sender().inCluster()) {
      caller = refused.sender();
    }
    Logged before = logged.get(nodeId);
    if (before != null
        && before.reason().equals(refused.reason())
        && tick - before.tick() < repeatTicks) {
      return false;
    }
    logged.put(nodeId, new Logged(refused.reason(), tick));
    return true;
  }

  /** Forgets why there was no link to the node. */
  public void forget(int nodeId) {
    failures.remove(nodeId);
    refusals.remove(nodeId);
  }

  /** The last node in a cluster that has spoken to this one, whether it is linked now or not. */
  public Optional<Identity> caller() {
    return Optional.ofNullable(caller);
  }

  /** The nodes that are linked. */
  public Collection<Identity> all() {
    return up.values();
  }

  public boolean isUp(int nodeId) {
    return up.containsKey(nodeId);
  }

  public Optional<Identity> peer(int nodeId) {
    return Optional.ofNullable(up.get(nodeId));
  }

  /** Why there is no link to the node, as far as is known. */
  public Optional<String> obstacle(int nodeId) {
    return refusal(nodeId).map(Refused::reason).or(() -> failure(nodeId));
  }

  public Optional<String> failure(int nodeId) {
    return Optional.ofNullable(failures.get(nodeId));
  }

  public Optional<Refused> refusal(int nodeId) {
    return Optional.ofNullable(refusals.get(nodeId));
  }
}
