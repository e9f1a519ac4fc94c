/**
 * Moves many keys out of the store and into it, in bounded memory.
 *
 * <ul>
 *   <li>{@link org.rale.ralectrl.keys.KeyListing} prints a listing, through a {@link
 *       org.rale.ralectrl.keys.Spool}
 * </ul>
 */
@NullMarked
package org.rale.ralectrl.keys;

import org.jspecify.annotations.NullMarked;
