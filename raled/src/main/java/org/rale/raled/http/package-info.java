/**
 * Protocol detection and routing for {@code http_port}.
 *
 * <p>{@link org.rale.raled.http.HttpPort} takes each connection. Its first bytes decide between
 * HTTP/2, which gRPC clients speak, and HTTP/1.1 ({@link org.rale.raled.http.FirstRequest}). The
 * requests of HTTP/1.1 are answered one by one, each by the {@link org.rale.raled.http.Route} of
 * its path.
 */
@NullMarked
package org.rale.raled.http;

import org.jspecify.annotations.NullMarked;
