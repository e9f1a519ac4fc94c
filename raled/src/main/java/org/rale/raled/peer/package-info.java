/**
 * The links and datagrams between nodes. {@link org.rale.raled.peer.NettyTransport} implements the
 * library's {@link org.rale.Transport} with them; {@code org.rale.wire} has the formats.
 *
 * <ul>
 *   <li>{@code PeerTable} has a {@code Peer} for each known node.
 *   <li>{@code PeerLinks} runs a {@code Dialer} for each member.
 *   <li>{@code LinkHandler} runs one connection. Its {@code LinkHandshake} asks {@code
 *       LinkAdmission}, and hands the resulting {@code Link} to {@code LinkReports}.
 *   <li>{@code Strangers} keeps out the callers at untrusted addresses that are no members.
 *   <li>{@code Datagrams} carries elections and heartbeats.
 * </ul>
 *
 * <p>All state about peers belongs to the <em>peer event loop</em>, the first of the {@link
 * org.rale.raled.io.EventLoops}, so it needs no lock. The few members that other threads use say
 * so.
 */
@NullMarked
package org.rale.raled.peer;

import org.jspecify.annotations.NullMarked;
