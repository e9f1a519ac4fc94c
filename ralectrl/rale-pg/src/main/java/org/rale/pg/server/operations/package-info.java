/**
 * What an agent does for {@code rale-pg backup}, {@code restore} and {@code upgrade} while its
 * database runs. pgBackRest and pg_upgrade do the work, and nothing here changes the data
 * directory.
 *
 * <p>Start with {@link org.rale.pg.server.operations.OrderRun}, which carries out one order of an
 * administrator. {@link org.rale.pg.server.operations.BackupTimer} needs none.
 */
@NullMarked
package org.rale.pg.server.operations;

import org.jspecify.annotations.NullMarked;
