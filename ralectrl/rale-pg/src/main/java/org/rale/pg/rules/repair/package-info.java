/**
 * How a server follows its {@link org.rale.pg.rules.repair.Upstream}. {@link
 * org.rale.pg.rules.repair.StandbyRecovery} starts the standby. If the standby can't follow as it
 * is, {@link org.rale.pg.rules.repair.Repair} has it inspected, and {@link
 * org.rale.pg.rules.repair.RejoinDecision} or {@code StallDecision} chooses a rewind, a clone or
 * another remedy.
 *
 * <h2>A rejoin</h2>
 *
 * <p>In this example, pg2 has taken over from pg1. The <em>fork</em> is the position at which pg2's
 * timeline left pg1's. Whatever pg1 wrote beyond the fork must be undone.
 *
 * <ol>
 *   <li>pg1 returns, finds the lock taken, and becomes a {@code Follower}. Its source, an {@code
 *       Upstream}, is pg2.
 *   <li>The data are as a primary left them, so {@code Follower} asks {@code Repair} for an
 *       inspection before PostgreSQL starts.
 *   <li>In that job, {@code Divergence} reads the local WAL and compares it with pg2's. A failed
 *       inspection is only repeated.
 *   <li>{@code RejoinDecision} turns the facts into one of the verdicts below.
 *   <li>{@code Repair} runs the job for the verdict. Before PostgreSQL 16, a rewind waits for pg2's
 *       first checkpoint. Until then, pg_rewind would find both servers on one timeline, and undo
 *       nothing.
 *   <li>{@code StandbyRecovery} starts PostgreSQL. {@code Follower} declares the data good once
 *       they have streamed for 0.5 s.
 *   <li>On pg2, {@code SyncStandby} makes commits wait for pg1, lets pg1 catch up, and then names
 *       it in {@code sync}. In any other order, the key would name a standby that may lack a
 *       commit.
 * </ol>
 *
 * <ul>
 *   <li>{@code FOLLOW}: pg1 shut down cleanly, and pg2 has all its WAL.
 *   <li>{@code REWIND}: pg1 wrote beyond the fork, but acknowledged none of it.
 *   <li>{@code CLONE}: Three rewinds have not helped, or an administrator has asked for a clone.
 *   <li>{@code CLONE_AND_KEEP_DATA}: pg1 may have the only copy of acknowledged commits, as after a
 *       forced failover.
 * </ul>
 *
 * <p>The last verdict keeps the data directory, unless an administrator has consented to
 * overwriting it (P-15).
 *
 * <p>{@code RejoinDecision} settles three cases without an inspection. An empty data directory is
 * cloned, and so are the data of an interrupted rewind. Another database system is replaced only on
 * request, and its data are kept.
 *
 * <p>A standby that stops receiving WAL is inspected too. If the verdict is {@code FOLLOW}, {@code
 * StallDecision} chooses a remedy: skipping a hung archive, supplying missing WAL, a restart, or a
 * clone. Neither decision has any state. The tables in {@code RejoinDecisionTest} and {@code
 * StallDecisionTest} show their cases.
 */
@NullMarked
package org.rale.pg.rules.repair;

import org.jspecify.annotations.NullMarked;
