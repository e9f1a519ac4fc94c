/**
 * The shared secret of the cluster: how nodes prove it to each other, and encrypt their traffic.
 *
 * <p>{@link org.rale.raled.security.seal.DialerHandshake} and {@link
 * org.rale.raled.security.seal.AcceptorHandshake} are the two sides of the handshake, without I/O.
 * {@link org.rale.raled.security.seal.SealedHandler} runs it in a Netty pipeline. The {@link
 * org.rale.raled.security.seal.SealKeys} that results has keys for the connection's frames, and for
 * the datagrams of the two processes. A connection that is bound to its TLS needs no frames.
 *
 * <h2>Sealed channel</h2>
 *
 * <pre>
 * 1 dialling    8F 52 53, version u8 (2), public key (32 bytes), 0A
 * 2 accepting   8F 52 53, version u8 (the lower of both), refusal u8, public key (32 bytes)
 * 3 dialling    8 proofs (32 bytes each), one for each secret that it has, then zeros; binding (32 bytes)
 * 4 accepting   refusal u8, chosen u8 (the proof that it accepts, from 0), proof (32 bytes)
 * then frames   length u16 (1 to 32,768), encrypted content of that length, tag (16 bytes)
 * </pre>
 *
 * <p>The refusal is 0 for none, 1 if there is no secret here, or 2 for another secret. Each
 * connection has new X25519 key pairs. All keys come from HKDF-SHA-256 (RFC 5869):
 *
 * <pre>
 * agreed = extract(salt: SHA-256 of messages 1 and 2 and the binding, input: X25519 result, then the secret)
 * key    = expand(agreed, "rale PURPOSE of the dialling side" or "... of the accepting side")
 * PURPOSE: proof, bound proof, frames, datagrams, id of datagrams (8 bytes)
 * </pre>
 *
 * <p>Frames are encrypted with AES-256-GCM. The nonce is the frame's number in its direction, from
 * 1.
 *
 * <p>The binding is the SHA-256 of the dialling side's certificate followed by the accepting
 * side's. It is zeros without TLS 1.3, if both sides have the same key, or if the dialling side
 * wants frames. If the accepting side sees the same certificates, it sends its {@code bound proof}
 * and no frames follow: the TLS session is known to end at two nodes with the secret, and carries
 * the link as it is. A proxy that terminates TLS in between gets frames, unless it has the private
 * keys of both nodes.
 *
 * <p>An attacker who records a connection can't read it later, even with the secret, and can't test
 * guesses of the secret. An attacker at a node's address can test guesses, which is hopeless
 * against 32 random bytes.
 *
 * <h2>Sealed datagrams</h2>
 *
 * <pre>
 * 8E 52 44, version u8 (2), id of datagrams u64, number u64, encrypted datagram of version 1, tag (16 bytes)
 * </pre>
 *
 * <p>The number counts the datagrams sealed with this key, from 1, and is the nonce. Replays fail
 * for these reasons:
 *
 * <ul>
 *   <li>Each link agrees on keys that exist only in the memory of its two processes. A key's number
 *       only rises, so no nonce is used twice.
 *   <li>A restarted receiver lacks the old keys. A restarted sender first makes a link, and the
 *       receiver then forgets them.
 *   <li>A duplicate is dropped by its {@code sequence}.
 *   <li>A datagram is accepted only if {@code echo} plus {@code held} is at most a second old by
 *       the receiver's clock. Heartbeats that are held back until the leader's death therefore
 *       delay an election by that second, once.
 *   <li>From a datagram that is older or has no {@code echo}, the receiver takes only the {@code
 *       clock}, in order to echo it. Messages go over the link meanwhile.
 * </ul>
 */
@NullMarked
package org.rale.raled.security.seal;

import org.jspecify.annotations.NullMarked;
