/**
 * The decisions of rale-pg. {@link org.rale.pg.rules.Agent} takes an {@link
 * org.rale.pg.rules.Input} and returns {@link org.rale.pg.rules.Action}s. It has no clock, thread,
 * file or socket, so the simulator runs the same code as the daemon.
 *
 * <p>Each decision starts from an immutable {@code Observation} of the cluster and the server, and
 * puts its actions into the {@code Outbox}. {@code Roles} chooses a {@code Role} from the lock.
 * Each role and each procedure with several steps keeps a sealed state in a {@code StateMachine}.
 * The states of {@code leader}, {@code sync} and {@code switchover} end with the role of leader,
 * and those of {@code follower} with that role. A clone, rewind or checkpoint that keeps being
 * refused is logged only the first time.
 *
 * <p>The agent's timeouts count from the last progress, because killing a long replay only starts
 * it over.
 *
 * <p>A primary that can't renew its lease stops even during maintenance, because it would not hear
 * of {@code rale-pg resume}.
 *
 * <h2>Safety rules</h2>
 *
 * <p>These classes enforce the rules of docs/SAFETY.md.
 *
 * <ul>
 *   <li>P-01: {@code PrimaryLock}, {@code Caretaker}
 *   <li>P-03: {@code Leader}
 *   <li>P-04: {@code Leader}, {@code Eligibility}
 *   <li>P-05: {@code SyncStandby}, {@code Receivers}
 *   <li>P-06: {@code Eligibility}, {@code AcknowledgedWal}, {@code Switchover}
 *   <li>P-07: {@code Repair}
 *   <li>P-08: {@code Joining}, {@code PrimaryLock}
 *   <li>P-09: {@code ShortLease}, {@code Grantors}, {@code FastFailover}
 *   <li>P-10: {@code FastFailover}, {@code Quorum}
 *   <li>P-11: {@code Restoring}, {@code PrimaryLock}
 *   <li>P-12: {@code StandbyProgress}, {@code Witnesses}, {@code DiskHealth}, {@code Resignation}
 *   <li>P-13: {@code Poolers}
 *   <li>P-14: {@code CuttingOver}, {@code LockUpdates}
 * </ul>
 */
@NullMarked
package org.rale.pg.rules;

import org.jspecify.annotations.NullMarked;
