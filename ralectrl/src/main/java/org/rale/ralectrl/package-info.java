/**
 * The command-line client of RALE. {@link org.rale.ralectrl.Ralectrl} reads the command line and
 * runs one command.
 *
 * <ul>
 *   <li>{@code commands}: the commands, one file each
 *   <li>{@code client}: sends requests to the servers
 *   <li>{@code backup}: downloads backups
 *   <li>{@code bench}: measures throughput and latency
 *   <li>{@code lock}: runs a command while it holds a lock
 *   <li>{@code db}: shows the contents of a cluster.db
 *   <li>{@code manual}: writes the manual pages and the completion for shells, at build time
 *   <li>{@code output}: prints results and failures
 * </ul>
 *
 * <p>The program runs for a tenth of a second, so it loads as little as possible: no logging, no
 * Netty, no picocli for simple command lines, and only the one command that is needed.
 */
@NullMarked
package org.rale.ralectrl;

import org.jspecify.annotations.NullMarked;
