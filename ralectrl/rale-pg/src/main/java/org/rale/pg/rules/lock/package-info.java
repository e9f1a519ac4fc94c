/**
 * The lock, and who may take it. {@link org.rale.pg.rules.lock.PrimaryLock} and {@link
 * org.rale.pg.rules.lock.ShortLease} decide for how long a primary may run. {@link
 * org.rale.pg.rules.lock.Eligibility} and {@link org.rale.pg.rules.lock.CollationBar} decide who
 * may succeed it, and {@link org.rale.pg.rules.lock.Criterion} who should. Every write of the lock
 * is in {@link org.rale.pg.rules.lock.LockUpdates}.
 */
@NullMarked
package org.rale.pg.rules.lock;

import org.jspecify.annotations.NullMarked;
