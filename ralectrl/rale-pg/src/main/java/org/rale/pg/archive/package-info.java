/**
 * Keeps the WAL archive complete across changes of the primary. Start with {@link
 * org.rale.pg.archive.Archiving}.
 *
 * <p>Only PostgreSQL's archiver on the primary writes to the archive, so any archive_command or
 * archive_library works. The agent gives it more files, through pg_wal/archive_status.
 */
@NullMarked
package org.rale.pg.archive;

import org.jspecify.annotations.NullMarked;
