/**
 * What protects the node's connections: {@link org.rale.raled.security.SecurityContext} holds what
 * is in force, and {@link org.rale.raled.security.Tls} makes the handlers and sockets of TLS.
 */
@NullMarked
package org.rale.raled.security;

import org.jspecify.annotations.NullMarked;
