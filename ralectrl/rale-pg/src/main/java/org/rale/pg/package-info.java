/**
 * rale-pg, the agent that keeps one PostgreSQL server of a cluster primary. This package has only
 * the main class, whose name must stay: a running agent starts its caretaker by that name, even
 * after an upgrade.
 *
 * <p>docs/dev/ARCHITECTURE.md lists the packages, and {@code ArchitectureTest} says which may use
 * which.
 */
@NullMarked
package org.rale.pg;

import org.jspecify.annotations.NullMarked;
