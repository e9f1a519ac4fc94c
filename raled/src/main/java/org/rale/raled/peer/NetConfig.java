package org.rale.raled.peer;

import java.nio.file.Path;
import org.rale.raled.limits.ClientLimits;
import org.rale.raled.security.SecurityContext;

/**
 * The settings of the network.
 *
 * @param bindHost the address to listen on, without brackets
 * @param ralePort the UDP port, 0 to 65535; 0 takes a free one
 * @param dstorePort the TCP port, 0 to 65535; 0 takes a free one
 * @param controlSocket the path of the control socket
 * @param controlSocketForGroup whether the group of this process may use the socket, too
 * @param priority this node's {@code node_priority}, 1 to 100
 * @param heartbeatIntervalMs how often a leader sends heartbeats
 * @param keepAliveIntervalMs after this much silence, a link is probed
 * @param keepAliveTimeoutMs after this much silence, a link is closed
 * @param security the TLS contexts and secrets, which a reload may change
 */
public record NetConfig(
    String bindHost,
    int ralePort,
    int dstorePort,
    Path controlSocket,
    boolean controlSocketForGroup,
    int priority,
    int heartbeatIntervalMs,
    int keepAliveIntervalMs,
    int keepAliveTimeoutMs,
    ClientLimits clients,
    SecurityContext security) {}
