/**
 * The network of the daemon, built on Netty: the links and datagrams between nodes, and the ports
 * for clients.
 *
 * <p>{@link org.rale.raled.listen.Network} binds all three ports and is what the daemon uses.
 *
 * <ul>
 *   <li>Other nodes: {@link org.rale.raled.peer.NettyTransport} implements the library's {@link
 *       org.rale.Transport}. It sends election and heartbeat messages through {@link
 *       org.rale.raled.peer.udp.DatagramPort}, and everything else over a {@link
 *       org.rale.raled.peer.Link}.
 *   <li>Clients: {@link org.rale.raled.listen.ClientPorts} has the TCP port and the control socket.
 *       {@link org.rale.raled.listen.ProtocolDetector} tells links from client connections. The
 *       package {@code org.rale.raled.clients} handles the requests.
 * </ul>
 *
 * <p>Two event loops serve all sockets ({@link org.rale.raled.io.EventLoops}). The first one is the
 * <em>peer event loop</em>. It owns all state about peers: links, diallers, the UDP socket and the
 * view of the cluster. Only this thread accesses that state, so it needs no lock. The few fields
 * that the node's loop also reads are volatile, and say so.
 */
@NullMarked
package org.rale.raled.peer;

import org.jspecify.annotations.NullMarked;
