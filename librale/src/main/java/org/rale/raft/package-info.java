/**
 * The Raft consensus rules: elections, the replicated log, commits, membership and reads.
 *
 * <p>{@link org.rale.raft.Raft} is one node. It is a deterministic state machine without I/O:
 *
 * <ul>
 *   <li>{@link org.rale.raft.Raft#step} takes an {@link org.rale.raft.Input}: a clock tick, a
 *       message from a peer, a client's request, or the news that a disk write is done.
 *   <li>{@link org.rale.raft.Raft#drain} returns the {@link org.rale.raft.Effect}s that the caller
 *       must carry out, in order: messages to send, state to persist, entries to apply.
 * </ul>
 *
 * <p>The package has no clock, thread, socket or logger. Time is counted in ticks, and the random
 * generator is passed in, so the same inputs always give the same effects.
 *
 * <p>Start reading at {@link org.rale.raft.Raft}, which passes each input to the class that handles
 * it, and messages to {@link org.rale.raft.MessageHandler}. {@link org.rale.raft.Core} holds the
 * state that these classes share. The parts of the Raft paper are here:
 *
 * <ul>
 *   <li>State (figure 2): {@link org.rale.raft.Core}, {@link org.rale.raft.HardState}, {@link
 *       org.rale.raft.RaftLog}, {@link org.rale.raft.Progress}
 *   <li>Leader election (5.2, 5.4.1): {@link org.rale.raft.Election}, {@link org.rale.raft.Ballot},
 *       {@link org.rale.raft.Timer}; pre-vote is in the dissertation, 9.6
 *   <li>Log replication (5.3): {@link org.rale.raft.Leading} and {@link org.rale.raft.Replication}
 *       on the leader, {@link org.rale.raft.Following} on the others
 *   <li>Commit by counting (5.4.2): {@link org.rale.raft.Replication}
 *   <li>Membership changes (6; one voter at a time, as in the dissertation, 4.1): {@link
 *       org.rale.raft.Membership}, {@link org.rale.raft.MembershipLog}
 *   <li>Snapshots (7): {@link org.rale.raft.Following} installs them; {@code org.rale.replica}
 *       creates and sends them
 *   <li>Linearizable reads (8; dissertation 6.4): {@link org.rale.raft.Reads}
 *   <li>Leadership transfer (dissertation 3.10): {@link org.rale.raft.LeadershipTransfer}
 * </ul>
 *
 * <p>"The paper" is Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm"
 * (extended version). "Dissertation" is Ongaro, "Consensus: Bridging Theory and Practice".
 */
@NullMarked
package org.rale.raft;

import org.jspecify.annotations.NullMarked;
