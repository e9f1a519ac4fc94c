/**
 * The command-line client of RALE. {@link org.rale.ralectrl.Ralectrl} reads the command line and
 * runs one command.
 *
 * <p>The package {@code commands} has one file for each command.
 *
 * <p>The program runs for a tenth of a second, so it loads as little as possible: no logging, no
 * Netty, no picocli for simple command lines, and only the one command that is needed.
 *
 * <p>No package may use one from an earlier item of this list. {@code ArchitectureTest} has the
 * exact order.
 *
 * <ul>
 *   <li>{@code Main}, {@code manual}: entry points
 *   <li>{@code commands}: reads a command, and prints the result
 *   <li>{@code doctor}, {@code setup}, {@code lock}, {@code keys}, {@code backup}, {@code bench},
 *       {@code db}: operations
 * </ul>
 *
 * <p>Below these, {@code org.rale.client} provides connections, options and output, rale-common the
 * syntax of values ({@code ValueSyntax}), and librale the JSON writer ({@code JsonLine}).
 */
@NullMarked
package org.rale.ralectrl;

import org.jspecify.annotations.NullMarked;
