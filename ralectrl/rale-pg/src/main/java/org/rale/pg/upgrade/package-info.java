/** Rehearses and prepares a major upgrade, and runs pg_upgrade. Start with {@code Upgrade}. */
@NullMarked
package org.rale.pg.upgrade;

import org.jspecify.annotations.NullMarked;
