/**
 * The threads that connect {@link org.rale.pg.rules.Agent} to the store and to the local server.
 * Begin with {@link org.rale.pg.loop.AgentLoop}.
 *
 * <p>Store access, polls of the server, long jobs and fencing each have a thread, so none delays
 * another.
 */
@NullMarked
package org.rale.pg.loop;

import org.jspecify.annotations.NullMarked;
