/**
 * Synchronous replication, on the primary. Begin with {@link org.rale.pg.rules.sync.SyncStandby}.
 * {@link org.rale.pg.rules.sync.StandbyChoice} chooses the standbys for which commits wait. If none
 * confirms them, the primary goes on alone ({@code StandIn}) or gives way ({@link
 * org.rale.pg.rules.sync.Resignation}).
 */
@NullMarked
package org.rale.pg.rules.sync;

import org.jspecify.annotations.NullMarked;
