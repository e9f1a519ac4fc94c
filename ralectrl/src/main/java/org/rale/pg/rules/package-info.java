/**
 * The decisions of rale-pg. {@link org.rale.pg.rules.Agent} takes an {@link
 * org.rale.pg.rules.Input} and returns {@link org.rale.pg.rules.Action}s. It has no clock, thread,
 * file or socket, so the simulator runs the same code as the daemon.
 */
@NullMarked
package org.rale.pg.rules;

import org.jspecify.annotations.NullMarked;
