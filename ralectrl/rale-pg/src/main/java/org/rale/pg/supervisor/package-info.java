/**
 * Carries out the actions of the rules on the local PostgreSQL, and reports on it. {@link
 * org.rale.pg.supervisor.LocalServer} is the entry.
 *
 * <p>The agent keeps its session open, so clients can't take the last connection slot. Rewinds,
 * clones and checks of the primary use libpq, to share the WAL receiver's credentials.
 *
 * <p>{@code restore_command} is wrapped on the command line, so backups carry no trace of it.
 */
@NullMarked
package org.rale.pg.supervisor;

import org.jspecify.annotations.NullMarked;
