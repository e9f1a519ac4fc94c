/**
 * The command-line client of RALE. {@link org.rale.ralectrl.Ralectrl} reads the command line and
 * runs one command.
 *
 * <p>The package {@code commands} has one file for each command. docs/ARCHITECTURE.md lists the
 * layers below it.
 *
 * <p>The program runs for a tenth of a second, so it loads as little as possible: no logging, no
 * Netty, no picocli for simple command lines, and only the one command that is needed.
 */
@NullMarked
package org.rale.ralectrl;

import org.jspecify.annotations.NullMarked;
