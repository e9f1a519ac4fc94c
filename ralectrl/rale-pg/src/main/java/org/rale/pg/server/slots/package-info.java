/** Keeps the replication slots. {@code SlotPlan} decides, and {@code Slots} acts. */
@NullMarked
package org.rale.pg.server.slots;

import org.jspecify.annotations.NullMarked;
