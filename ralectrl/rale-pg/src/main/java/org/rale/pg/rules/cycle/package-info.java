/**
 * What every decision works with. A decision starts from an immutable {@link
 * org.rale.pg.rules.cycle.Observation} of the cluster and the server, and puts its actions into the
 * {@link org.rale.pg.rules.cycle.Outbox}. A procedure with several steps keeps a sealed state in a
 * {@link org.rale.pg.rules.cycle.StateMachine}.
 */
@NullMarked
package org.rale.pg.rules.cycle;

import org.jspecify.annotations.NullMarked;
