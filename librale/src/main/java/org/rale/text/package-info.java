/**
 * The small syntaxes that RALE shares with other programs: the words of a shell, and lists of
 * {@code name=value}. This package is not part of the library's API.
 */
@NullMarked
package org.rale.text;

import org.jspecify.annotations.NullMarked;
