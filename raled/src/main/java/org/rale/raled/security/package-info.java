/**
 * TLS and the shared secret. {@link org.rale.raled.security.SecurityContext} holds the current
 * settings, and {@link org.rale.raled.security.Layers} applies them to connections.
 */
@NullMarked
package org.rale.raled.security;

import org.jspecify.annotations.NullMarked;
