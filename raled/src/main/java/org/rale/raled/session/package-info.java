/**
 * The one way from a client to the node, whatever the protocol.
 *
 * <p>Each connection has a {@link org.rale.raled.session.ClientSession}. A protocol parses a
 * request and submits it there. The request waits for its turn in a {@link
 * org.rale.raled.session.RequestQueue}, passes the {@link org.rale.raled.auth.Authorizer}, and goes
 * to the node. Its reply is counted in the clients' memory, and returns on the connection's event
 * loop. {@link org.rale.raled.session.SessionFactory} has the limits that all sessions share.
 */
@NullMarked
package org.rale.raled.session;

import org.jspecify.annotations.NullMarked;
