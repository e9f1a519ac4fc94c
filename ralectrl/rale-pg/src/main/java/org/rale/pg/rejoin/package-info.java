/**
 * Makes a server a standby of the primary, by a rewind or a clone.
 *
 * <p>Clones and rewinds treat unusual layouts as follows:
 *
 * <ul>
 *   <li>A tablespace or a linked {@code pg_wal} inside DATA is moved to {@code DATA.tablespace-OID}
 *       or {@code DATA.wal}.
 *   <li>Files in DATA outside PostgreSQL's directories wait in {@code DATA.aside}, and then replace
 *       the primary's of the same name. If DATA is kept because of diverged commits, they stay in
 *       it.
 *   <li>If the directory of a tablespace or a linked {@code pg_wal} has other files, the server is
 *       cloned, because pg_rewind would delete them.
 *   <li>Both jobs are refused if the primary has lost a tablespace, or {@code postgres} can't write
 *       a directory in DATA.
 *   <li>With a mount point inside DATA, a clone is refused. So is a rewind, unless it is one of
 *       PostgreSQL's directories.
 * </ul>
 */
@NullMarked
package org.rale.pg.rejoin;

import org.jspecify.annotations.NullMarked;
