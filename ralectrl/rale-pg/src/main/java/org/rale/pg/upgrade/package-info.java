/**
 * Rehearses and prepares a major upgrade, and runs pg_upgrade. Start with {@code Upgrade}.
 *
 * <p>The standbys are cloned afterwards. PostgreSQL's manual offers a quicker way with rsync, but
 * that can silently leave old rows behind.
 */
@NullMarked
package org.rale.pg.upgrade;

import org.jspecify.annotations.NullMarked;
