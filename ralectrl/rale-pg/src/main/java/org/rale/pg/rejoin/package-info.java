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
 *
 * <h2>Why a returning server has the primary's files (P-16)</h2>
 *
 * <p>Replay gives the primary's data if it begins on files that the shared WAL explains. Two things
 * break that:
 *
 * <ol>
 *   <li>A crashed primary can have written files ahead of its WAL, even if that WAL ends exactly at
 *       the fork. It is rewound unless those files do no harm. {@code StrayFiles} has the argument
 *       for relations and databases, and {@code StrayStatuses} for the other directories. A clean
 *       shutdown flushes all WAL, and needs neither.
 *   <li>One kind of record copies local files, so its result depends on when it is replayed. See
 *       {@code CopiedDatabases}.
 * </ol>
 *
 * <p>Those classes call an OID, a transaction ID or a multixact ID <i>reusable</i> if the shared
 * WAL has neither used nor reserved it, so that the successor can assign it too. They cite
 * functions of PostgreSQL's source. docs/dev/SAFETY.md has the limits of the argument.
 */
@NullMarked
package org.rale.pg.rejoin;

import org.jspecify.annotations.NullMarked;
