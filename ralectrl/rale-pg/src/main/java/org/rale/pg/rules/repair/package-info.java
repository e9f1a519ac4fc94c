/**
 * How a server follows its {@link org.rale.pg.rules.repair.Upstream}. {@link
 * org.rale.pg.rules.repair.StandbyRecovery} starts the standby. If the standby can't follow as it
 * is, {@link org.rale.pg.rules.repair.Repair} has it inspected, and {@link
 * org.rale.pg.rules.repair.RejoinDecision} or {@code StallDecision} chooses a rewind, a clone or
 * another remedy.
 */
@NullMarked
package org.rale.pg.rules.repair;

import org.jspecify.annotations.NullMarked;
