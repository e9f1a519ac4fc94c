/**
 * How a standby takes over. In {@link org.rale.pg.rules.failover.FastFailover} it challenges a
 * primary that its {@code FailureDetector} finds silent. {@link
 * org.rale.pg.rules.failover.LockContest} decides whose turn it is once the lock is free.
 */
@NullMarked
package org.rale.pg.rules.failover;

import org.jspecify.annotations.NullMarked;
