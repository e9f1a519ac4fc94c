package org.rale.raft;

import org.rale.bytes.Bytes;

/**
 * Something that happened, or a request, for {@link Raft#step}.
 *
 * <p>A token is the caller's id for a request; the effect that answers the request carries it.
 */
public sealed interface Input {

  /** The node's clock moved on by one tick ({@link RaftSettings#tickMs}). */
  record Tick() implements Input {}

  /**
   * The process was paused for this many ticks. What it knew about other nodes is out of date
   * (S-13), and it can't blame the leader for the silence.
   */
  record Woke(int missedTicks) implements Input {}

  /** The node gives up any leadership, and stands for no further election (S-22, S-24). */
  record Resign() implements Input {}

  /** The node resigns, and marks its disk with the vote {@link HardState#RETIRED} (S-24). */
  record Retire() implements Input {}

  /** A message arrived from another node. */
  record Received(int from, Message message) implements Input {}

  /**
   * Asks the leader to append a command. Answered by {@link Effect.Accepted} or {@link
   * Effect.Refused}.
   */
  record Propose(long token, Bytes command) implements Input {}

  /** Asks for a read index. Answered by {@link Effect.ReadReady} or {@link Effect.Refused}. */
  record Read(long token) implements Input {}

  /**
   * Asks the leader to replace the membership. Answered by {@link Effect.Accepted} or {@link
   * Effect.Refused}.
   */
  record ChangeMembership(long token, Membership next) implements Input {}

  /**
   * Asks the leader to hand over. Only a failure is answered, by {@link Effect.Refused}; success
   * shows when another node leads.
   *
   * @param target the id of the new leader, or 0 for the most up-to-date node
   */
  record Transfer(long token, int target) implements Input {}

  /**
   * The batch of {@link Effect.Persist} with this number is durable, and so are all earlier ones.
   */
  record Persisted(long batch) implements Input {}

  /** All pieces of a snapshot have arrived from this node. */
  record SnapshotArrived(int from, SnapshotMeta meta) implements Input {}

  /** The snapshot of {@link Effect.Install} is durable and loaded into the table. */
  record Installed(SnapshotMeta meta) implements Input {}

  /** One of several connections to the peer broke, so the latest messages may be lost. */
  record LinkBroken(int peer) implements Input {}

  /**
   * Datagrams to and from the peer have begun or ceased to get through. Delays and losses that were
   * measured before no longer apply.
   */
  record PathChanged(int peer) implements Input {}

  /** The last connection to the peer is gone. */
  record Unlinked(int peer) implements Input {}

  /** The peer is connected and has this priority, from 1 to 100. */
  record PeerPriority(int peer, int priority) implements Input {}
}
