/**
 * rale-pg, the agent that keeps one PostgreSQL server of a cluster primary. This package has the
 * main class, and the threads that connect {@link org.rale.pg.rules.Agent} to the store and to the
 * local server.
 *
 * <p>Store access, polls of the server, long jobs and fencing each have a thread, so none delays
 * another.
 *
 * <p>No package may use one from an earlier item of this list. {@code ArchitectureTest} has the
 * exact order.
 *
 * <ul>
 *   <li>{@code cli}, {@code health}: read a command or request, and print the result
 *   <li>{@code admin}, {@code setup}: an administrator's operations, and the preparation of a
 *       machine
 *   <li>{@code server}, {@code managers}, {@code store}: PostgreSQL, other managers of it, and
 *       raled
 *   <li>{@code host}: the local files, processes and programs
 *   <li>{@code config}: rale-pg.conf
 *   <li>{@code rules}: the agent's decisions
 * </ul>
 */
@NullMarked
package org.rale.pg;

import org.jspecify.annotations.NullMarked;
