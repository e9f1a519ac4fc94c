/**
 * The commands, one file each, and their shared code.
 *
 * <p>A command describes its arguments and its help in a {@link org.rale.client.syntax.Syntax},
 * turns the arguments into a {@link org.rale.request.Request}, and prints the reply as text. {@link
 * org.rale.ralectrl.commands.Catalog} lists all commands, {@link
 * org.rale.client.syntax.ArgumentReader} splits the command line, and {@link
 * org.rale.ralectrl.commands.CommandContext} holds the state that all commands share.
 */
@NullMarked
package org.rale.ralectrl.commands;

import org.jspecify.annotations.NullMarked;
