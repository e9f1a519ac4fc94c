/**
 * Binds the ports and finds out which protocol a connection speaks. {@link
 * org.rale.raled.listen.Network} owns all sockets, {@link org.rale.raled.listen.Acceptor} accepts
 * connections, and {@link org.rale.raled.listen.ProtocolDetector} reads their first byte.
 */
@NullMarked
package org.rale.raled.listen;

import org.jspecify.annotations.NullMarked;
