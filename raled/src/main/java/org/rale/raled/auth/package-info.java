/**
 * Authentication and authorization.
 *
 * <p>{@link org.rale.raled.auth.CallerIdentifier} finds out whom a connection's certificate and
 * secret prove. The connection's {@link org.rale.raled.auth.Authenticator} checks passwords and
 * tokens. {@link org.rale.raled.auth.Authorizer} passes a request on if its {@link
 * org.rale.raled.auth.Caller} has the rights that {@link org.rale.access.Need} names. {@link
 * org.rale.raled.auth.Access} has the users and roles for all of them. Rights are enforced with
 * {@code require_auth}, and for a connection that {@link org.rale.raled.security.TrustedHosts} does
 * not trust.
 *
 * <p>With a node's certificate, {@code AUTH raled PROOF} proves the shared secret. PROOF is the
 * base64 HMAC-SHA-256, keyed by the secret, of {@code rale proof of a client} and the client's and
 * server's certificates in DER. Separate several proofs with commas.
 */
@NullMarked
package org.rale.raled.auth;

import org.jspecify.annotations.NullMarked;
