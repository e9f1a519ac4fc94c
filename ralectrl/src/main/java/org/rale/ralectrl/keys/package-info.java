/**
 * The operations on keys that take more than one request. They need bounded memory.
 *
 * <ul>
 *   <li>{@link org.rale.ralectrl.keys.KeyListing} prints a listing, through a {@link
 *       org.rale.ralectrl.keys.Spool}
 *   <li>{@link org.rale.ralectrl.keys.Import} loads an {@link org.rale.ralectrl.keys.ExportFile}
 *   <li>{@link org.rale.ralectrl.keys.AgentKeys} are those that IMPORT and DELETE spare
 *   <li>{@link org.rale.ralectrl.keys.ExpiringPut} writes a key with a ttl
 * </ul>
 */
@NullMarked
package org.rale.ralectrl.keys;

import org.jspecify.annotations.NullMarked;
