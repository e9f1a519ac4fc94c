/**
 * The command line of rale-pg, and every command but {@code run}. Commands talk only to the store:
 * they write a request there, and wait for an agent to act on it. Each is a {@link
 * org.rale.pg.cli.Subcommand}; start with {@link org.rale.pg.cli.CommandTable}, which lists them.
 */
@NullMarked
package org.rale.pg.cli;

import org.jspecify.annotations.NullMarked;
