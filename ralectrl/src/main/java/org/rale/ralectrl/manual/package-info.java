/**
 * Writes manual pages, and completion for bash and zsh, from the definitions of the command lines,
 * so that a new option appears in them by itself. scripts/packaging/manual runs {@link
 * org.rale.ralectrl.manual.Manual}; ralectrl itself never does.
 */
@NullMarked
package org.rale.ralectrl.manual;

import org.jspecify.annotations.NullMarked;
