/**
 * Users, roles and rights: one document, which the cluster stores in a key of its own.
 *
 * <p>{@link org.rale.access.Users} is the document, {@link org.rale.access.Edit} changes it, and
 * {@link org.rale.access.UsersFormat} writes and reads its JSON. {@link org.rale.access.UsersKey}
 * hides the key from clients.
 */
@NullMarked
package org.rale.access;

import org.jspecify.annotations.NullMarked;
