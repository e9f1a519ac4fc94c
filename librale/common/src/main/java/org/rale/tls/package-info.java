/**
 * The certificate rules that raled and ralectrl share: which CA issued a certificate ({@link
 * org.rale.tls.Authorities}), and which hosts or user it names ({@link org.rale.tls.Certificates}).
 * They follow OpenSSL, because a cluster's other clients use it.
 */
@NullMarked
package org.rale.tls;

import org.jspecify.annotations.NullMarked;
