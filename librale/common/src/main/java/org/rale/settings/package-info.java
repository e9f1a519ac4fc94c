/**
 * Reads the syntax of configuration files: settings, comments, quotes and variables. The daemon
 * knows all settings. {@link org.rale.settings.RaledConf} has the rules that it shares with the
 * command line, which needs a few settings to find a node.
 *
 * <p>{@link org.rale.settings.EditorText} reads a file, {@link org.rale.settings.ConfigText} splits
 * it into settings, and {@link org.rale.settings.Expansion} replaces variables. {@link
 * org.rale.settings.ValueSyntax} parses values, for options too. {@link
 * org.rale.settings.ConfigProblem} describes an error. {@link org.rale.settings.AtomicFile}
 * replaces a file.
 *
 * <p>A file is UTF-8 text of at most 1 MiB.
 */
@NullMarked
package org.rale.settings;

import org.jspecify.annotations.NullMarked;
