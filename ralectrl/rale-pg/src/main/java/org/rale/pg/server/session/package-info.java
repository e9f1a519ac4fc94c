/**
 * Connections to PostgreSQL: to the local server through pgjdbc and the Unix socket, and to any
 * through its client programs.
 */
@NullMarked
package org.rale.pg.server.session;

import org.jspecify.annotations.NullMarked;
