/**
 * How the time of leases passes from one leader to the next.
 *
 * <p>Renewals are not in the log, so that they need no disk. A majority keeps them in memory
 * instead:
 *
 * <ol>
 *   <li>The leader tells a client that its lease is renewed only when a majority has noted that
 *       ({@link org.rale.replica.leases.Announcements}).
 *   <li>Once a second it sends all nodes a summary of all leases. This repairs the memory of nodes
 *       that were away or have restarted.
 *   <li>A new leader collects what a majority remembers, and takes the last renewal of each lease
 *       ({@link org.rale.replica.leases.LeaseRecovery}).
 * </ol>
 *
 * <p>Start with {@link org.rale.replica.leases.Renewals}, which is one node's memory. {@code
 * requests.Lessor} uses all this to answer clients and to end leases.
 */
@NullMarked
package org.rale.replica.leases;

import org.jspecify.annotations.NullMarked;
