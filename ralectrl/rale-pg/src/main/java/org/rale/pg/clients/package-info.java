/**
 * The files that {@code rale-pg client-config} prints. docs/start/APPLICATIONS.md explains their
 * timeouts, and scripts/postgresql/examples has one of each.
 *
 * <p>Names and addresses come from the store, which is not trusted. They arrive as {@link
 * org.rale.agentkeys.Address} or have passed {@link org.rale.agentkeys.Text#isName}, so they need
 * no quoting in any of these formats.
 *
 * <p>A comment that begins with {@code $} is a command for the user, and the laboratory runs it.
 */
@NullMarked
package org.rale.pg.clients;

import org.jspecify.annotations.NullMarked;
