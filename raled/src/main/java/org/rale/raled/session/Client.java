package org.rale.raled.session;

import org.rale.raled.auth.Caller;

/**
 * The sender of one request over gRPC or HTTP, where each request may bring its own credentials.
 *
 * @param session of its connection
 * @param caller whom the request's credentials prove, or else the connection's
 */
public record Client(ClientSession session, Caller caller) {}
