/**
 * Keeps PostgreSQL under one agent, and stops its writes when that agent can no longer vouch for
 * them: the guard, the caretaker and the locks on the directories. Start with {@code Guard}.
 */
@NullMarked
package org.rale.pg.server.fencing;

import org.jspecify.annotations.NullMarked;
