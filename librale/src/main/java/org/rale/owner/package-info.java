/**
 * Keeps root's privileges away from paths that another user can change, and could redirect with a
 * link. {@link org.rale.owner.Owner} finds that user; {@link org.rale.owner.Root} reads such a path
 * safely, and becomes the user before writing. {@link org.rale.owner.FileErrors} says why a file
 * could not be used, and {@link org.rale.owner.Inode} which file a path names. {@link
 * org.rale.owner.OutputLinks} decides which links a write follows. {@link org.rale.owner.CFunction}
 * calls the C library, for all programs. This package is not part of the library's API.
 *
 * <p>Each command acts as the owner of a particular path:
 *
 * <ul>
 *   <li>{@code raled}, also through {@code ralectrl START}: the data directory, or else the
 *       configuration or a log file. If the configuration's owner can't write the data, only hooks
 *       run as that user
 *   <li>{@code ralectrl BACKUP}, {@code START --stdout}, {@code rale-certificates}: the place that
 *       it writes to
 *   <li>{@code ralectrl INIT}, {@code JOIN}, {@code rale-pg setup}: each directory that it writes
 *       to
 *   <li>{@code rale-pg reinit}: {@code state_directory}
 * </ul>
 */
@NullMarked
package org.rale.owner;

import org.jspecify.annotations.NullMarked;
