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
 */
@NullMarked
package org.rale.raled.limits;

import org.jspecify.annotations.NullMarked;
