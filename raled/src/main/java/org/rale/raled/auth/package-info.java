/**
 * Who asks, and what he may do.
 *
 * <p>Each connection has a {@link org.rale.raled.auth.Caller}: the layers below set it ({@link
 * org.rale.raled.auth.Caller#set}), and a login changes it.
 */
@NullMarked
package org.rale.raled.auth;

import org.jspecify.annotations.NullMarked;
