/**
 * What an administrator asks of a running server: a {@link
 * org.rale.pg.rules.switchover.Switchover}, or one of the {@link
 * org.rale.pg.rules.switchover.Requests} to restart or reload.
 *
 * <h2>A switchover</h2>
 *
 * <p>In this example, pg1 is the primary, and pg2 is its synchronous standby.
 *
 * <p>A switchover waits for no lease, because pg1 stops before it gives up the lock.
 *
 * <ol>
 *   <li>{@code rale-pg switchover} has pg1 report its slots and unlogged tables ({@code
 *       SwitchoverReview}), and writes the key {@code switchover}. On pg1, {@code PrimaryDuties}
 *       passes the request to {@code Switchover}.
 *   <li>{@code SwitchoverChecks} waits until pg2 is ready, and {@code ShutdownPreparation} runs the
 *       checkpoints. Clients are still served, so a refusal at this point costs no downtime.
 *   <li>{@code Poolers} pauses any PgBouncers, and {@code Shutdown} stops PostgreSQL.
 *   <li>{@code Switchover} waits until pg2 reports the end of the WAL. A clean shutdown is no
 *       proof, because PostgreSQL gives up on a standby after {@code wal_sender_timeout}. If the
 *       report does not come within 10 s, pg1 starts again as the primary.
 *   <li>{@code LockUpdates.handOver} frees the lock, and reserves it for pg2 in the same write.
 *   <li>pg2 becomes a {@code Candidate}, and continues with step 5 of a failover (see the package
 *       {@code failover}). pg1 rejoins, usually without a rewind.
 * </ol>
 */
@NullMarked
package org.rale.pg.rules.switchover;

import org.jspecify.annotations.NullMarked;
