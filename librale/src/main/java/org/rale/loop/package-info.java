/**
 * What drives a node in a real process: the bounded inbox, the disk thread, and the clock that
 * produces ticks. The node itself ({@link org.rale.replica}) depends on none of them.
 *
 * <p>Three bare threads that only pass and sync a write take 0.32 ms on the machine of
 * docs/reference/PERFORMANCE.md. A node also hands each write to the disk thread and back, so that
 * a hung disk cannot stop elections. Before each write it checks that its file is still in place
 * (S-21). On Linux 6.18, that stat call slows the following write and sync, and costs about a sixth
 * of the rate. A single PUT thus reaches 0.37 of the bare rate.
 */
@NullMarked
package org.rale.loop;

import org.jspecify.annotations.NullMarked;
