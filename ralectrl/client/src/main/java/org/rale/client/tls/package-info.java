/**
 * TLS for a client: certificates from PEM files, and an encrypting channel.
 *
 * <p>Start with {@link org.rale.client.tls.TlsContext}. The JDK's classes for TLS take longer to
 * load than a whole command without them, so nothing outside of this package may name them.
 */
@NullMarked
package org.rale.client.tls;

import org.jspecify.annotations.NullMarked;
