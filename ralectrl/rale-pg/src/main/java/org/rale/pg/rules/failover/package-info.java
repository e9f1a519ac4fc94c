/**
 * How a standby takes over. In {@link org.rale.pg.rules.failover.FastFailover} it challenges a
 * primary that its {@code FailureDetector} finds silent. {@link
 * org.rale.pg.rules.failover.LockContest} decides whose turn it is once the lock is free.
 *
 * <h2>A failover</h2>
 *
 * <p>In this example, pg1 is the primary, and pg2 is its synchronous standby.
 *
 * <p>With {@code failover = fast}, pg1 runs on a {@code ShortLease}. Either a grant from pg2 or a
 * read of the store renews that lease, so pg2 must close both ways before it takes over. Suppose
 * that pg1 loses its network:
 *
 * <ol>
 *   <li>On pg2, {@code Follower} asks {@code FastFailover}, whose {@code FailureDetector} finds pg1
 *       silent.
 *   <li>{@code FastFailover} writes a challenge to the key {@code suspect}. A read that shows a
 *       challenge renews no lease. If pg1 could still reach the store, its {@code StoreExchanges}
 *       would delete the challenge, and the failover would end here.
 *   <li>pg2 withdraws its {@code Grant}, and waits until the last renewal of either kind has run
 *       out.
 *   <li>Meanwhile the guard on pg1 freezes PostgreSQL, because nothing renews the lease.
 *   <li>{@code Eligibility} checks that {@code sync} names pg2, and that pg2 has the WAL that pg1
 *       reported as acknowledged.
 *   <li>{@code LockContest} writes {@code LockUpdates.takeLock}. The write fails if {@code sync} or
 *       {@code suspect} has changed. Without that condition, pg1 could have gone on alone just
 *       before, and its latest commits would be lost.
 *   <li>{@code Roles} creates a {@code Leader}. The leader reserves a timeline in the store, gives
 *       the guard a deadline, and promotes PostgreSQL.
 *   <li>Commits on pg2 wait until {@code SyncStandby} has rewritten {@code sync}. The old value
 *       would let pg1 be promoted without them.
 * </ol>
 *
 * <p>With {@code failover = lease}, steps 1 to 4 are simpler. The guard kills PostgreSQL at the
 * deadline of {@code PrimaryLock}, the lock expires, and pg2 becomes a {@code Candidate}.
 */
@NullMarked
package org.rale.pg.rules.failover;

import org.jspecify.annotations.NullMarked;
