/**
 * Carries out the actions of the rules on the local PostgreSQL, and reports on it. {@link
 * org.rale.pg.server.LocalServer} is the entry.
 */
@NullMarked
package org.rale.pg.server;

import org.jspecify.annotations.NullMarked;
