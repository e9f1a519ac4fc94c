/**
 * Runs the long work of an agent: {@link org.rale.pg.jobs.JobRun} a job of the rules, and {@link
 * org.rale.pg.jobs.OrderRun} an order of a command. Both hand the work to the package of its
 * subject.
 */
@NullMarked
package org.rale.pg.jobs;

import org.jspecify.annotations.NullMarked;
