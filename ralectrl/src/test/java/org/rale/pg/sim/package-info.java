/**
 * Runs the real {@link org.rale.pg.rules.Agent} on two to five simulated machines, against the real
 * store and a model of PostgreSQL. Everything follows from one seed, and times are in milliseconds.
 *
 * <p>{@code Simulation} is one run. A {@code Machine} has an {@code AgentProcess}, a {@code Guard},
 * a {@code Postgres} and a {@code Disk}. {@code Faults} and {@code Operator} disturb them. The
 * judges are {@code OneWriter}, {@code Commits}, {@code KeptData}, {@code Timelines}, {@code
 * Contracts} and {@code Trials}. {@code PostgresModelIT} checks the model against PostgreSQL.
 */
@NullMarked
package org.rale.pg.sim;

import org.jspecify.annotations.NullMarked;
