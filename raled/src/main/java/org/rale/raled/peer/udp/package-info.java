/**
 * The datagrams between nodes on {@code rale_port}, and the quality of their paths. {@link
 * org.rale.raled.peer.udp.DatagramPort} is the socket.
 *
 * <p>Followers exchange one datagram a second, so that DOCTOR can check the path.
 */
@NullMarked
package org.rale.raled.peer.udp;

import org.jspecify.annotations.NullMarked;
