/**
 * The shared secret of the cluster: how nodes prove it to each other, and encrypt their traffic.
 *
 * <p>{@link org.rale.raled.security.seal.DialerHandshake} and {@link
 * org.rale.raled.security.seal.AcceptorHandshake} are the two sides of the handshake, without I/O.
 * {@link org.rale.raled.security.seal.SealedHandler} runs it in a Netty pipeline. The {@link
 * org.rale.raled.security.seal.SealKeys} that results has keys for the connection's frames, and for
 * the datagrams of the two processes. A connection that is bound to its TLS needs no frames.
 * docs/PEER_PROTOCOL.md has the format.
 */
@NullMarked
package org.rale.raled.security.seal;

import org.jspecify.annotations.NullMarked;
