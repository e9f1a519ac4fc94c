/**
 * Keeps root's privileges away from paths that another user can change, and could redirect with a
 * link. {@link org.rale.owner.Owner} finds that user; {@link org.rale.owner.Root} reads such a path
 * safely, and becomes the user before writing. This package is not part of the library's API.
 */
@NullMarked
package org.rale.owner;

import org.jspecify.annotations.NullMarked;
