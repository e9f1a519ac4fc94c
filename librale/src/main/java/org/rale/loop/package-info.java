/**
 * What drives a node in a real process: the bounded inbox, the disk thread, and the clock that
 * produces ticks. The node itself ({@link org.rale.replica}) depends on none of them.
 *
 * <p>docs/reference/PERFORMANCE.md compares a single PUT with three bare threads that only pass and
 * sync it. A node also hands each write to the disk thread and back, so that a hung disk cannot
 * stop elections. Before each write it checks that its file is still in place (S-21).
 */
@NullMarked
package org.rale.loop;

import org.jspecify.annotations.NullMarked;
