/**
 * Snapshots: when one is made, and how it gets to a peer that lags behind.
 *
 * <p>Start with {@link org.rale.replica.snapshot.Snapshots}.
 *
 * <p>A follower that lags far gets a snapshot. Entries are never read back from the file, which
 * keeps the disk out of the consensus code.
 */
@NullMarked
package org.rale.replica.snapshot;

import org.jspecify.annotations.NullMarked;
