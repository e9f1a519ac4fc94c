/**
 * Whether the local server works, and how it is stopped. {@link
 * org.rale.pg.rules.health.ServerHealth}, {@link org.rale.pg.rules.health.DiskHealth}, {@link
 * org.rale.pg.rules.health.SessionHealth} and {@link org.rale.pg.rules.health.Witnesses} find the
 * faults of a server that still runs. {@link org.rale.pg.rules.health.ShutdownPreparation}, {@link
 * org.rale.pg.rules.health.Poolers} and {@link org.rale.pg.rules.health.Shutdown} stop it.
 */
@NullMarked
package org.rale.pg.rules.health;

import org.jspecify.annotations.NullMarked;
