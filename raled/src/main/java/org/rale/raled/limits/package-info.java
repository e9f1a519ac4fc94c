/**
 * The limits on clients (S-16).
 *
 * <ul>
 *   <li>Connections: {@link org.rale.raled.limits.ConnectionGate} counts those of a port, and
 *       {@link org.rale.raled.limits.AnonymousConnections} makes those without a login give way.
 *   <li>Requests in flight: {@link org.rale.raled.limits.FairShare}.
 *   <li>Memory: {@link org.rale.raled.limits.MemoryPool}.
 *   <li>Processor time for handshakes and passwords: {@link org.rale.raled.limits.FairQueue}.
 * </ul>
 *
 * <h2>What may wait at one node</h2>
 *
 * <p>A share is 2 MiB plus 1/64 of the Java heap, from 3 to 64 MiB. docs/store/PROTOCOL.md has the
 * limits that a client must observe.
 *
 * <ul>
 *   <li>Requests on one connection without a sent reply: 1,024, or 4 MiB of lines. Further ones are
 *       read later.
 *   <li>Client requests under way: 512, of which a connection gets what the others leave free. That
 *       allows 10,000 writes a second if a majority is 50 ms away. A range counts as 16, and a long
 *       request as several. Further ones wait.
 *   <li>Requests of a flooding connection, while others ask for little: 32. Further ones are held.
 *   <li>Long requests, and long replies that are not read: a sixteenth of the heap each, at most
 *       128 MiB, for all protocols together. Each connection has 8 to 64 KiB of its own. Beyond
 *       that, a request is refused, and a read waits until its timeout. A client that reads less
 *       than 64 KiB in 2 seconds meanwhile is disconnected.
 *   <li>Requests under way, with those from other nodes: 4,096, and 7/8 of a share. Further ones
 *       get OVERLOADED.
 *   <li>Log entries without a majority: a share. Further changes get OVERLOADED.
 *   <li>Changes remembered for WATCH: up to 16 MiB, as far as the data leaves room, and up to 2 MiB
 *       of quiet keys.
 *   <li>Log entries for a follower that lags: 1/256 of the heap, from 1 to 32 MiB. A new leader may
 *       have only 4 MiB of them, or as much as its data takes. Beyond that, the follower gets a
 *       snapshot.
 * </ul>
 *
 * <p>The node reserves descriptors for itself, and connections for STATUS and STOP. A removed
 * member that accepts no data delays no one.
 */
@NullMarked
package org.rale.raled.limits;

import org.jspecify.annotations.NullMarked;
