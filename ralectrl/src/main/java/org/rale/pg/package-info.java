/**
 * rale-pg, the agent that keeps one PostgreSQL server of a cluster primary. This package has the
 * main class, and the threads that connect {@link org.rale.pg.rules.Agent} to the store and to the
 * local server.
 */
@NullMarked
package org.rale.pg;

import org.jspecify.annotations.NullMarked;
