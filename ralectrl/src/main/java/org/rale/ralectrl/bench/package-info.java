/**
 * Measures how fast a cluster is, for the command BENCH. Start with {@link
 * org.rale.ralectrl.bench.Bench}: it puts missing keys, sends requests over one or more connections
 * for as long as the user wants, and reports the result.
 *
 * <p>Each connection belongs to a {@code Lane}. The lane reads all replies that have arrived,
 * records how long each took, and sends as many new requests in one write. A {@code Driver} is a
 * thread that serves several lanes; there is at most one for each processor. No operation is handed
 * to another thread or allocates memory, so that the benchmark measures the server and not itself.
 *
 * <p>How to read the figures:
 *
 * <ul>
 *   <li>The benchmark is a closed loop: a server that stalls gets fewer requests meanwhile. A stall
 *       counts once for each request in flight, and not for those that would have been sent.
 *   <li>A latency lasts from just before the request is written to just after the reply is read, so
 *       it includes the client and the network.
 *   <li>Percentiles are exact to a thousandth.
 *   <li>Errors are counted, but are not part of the latencies. Requests that were in flight on a
 *       broken connection may have been carried out or not.
 * </ul>
 */
@NullMarked
package org.rale.ralectrl.bench;

import org.jspecify.annotations.NullMarked;
