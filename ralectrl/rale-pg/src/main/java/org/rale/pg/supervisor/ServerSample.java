package org.rale.pg.supervisor;

import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Position;
import org.rale.pg.rules.model.Server;

/**
 * What one poll has found.
 *
 * @param end where the WAL ends; null if that is not known exactly. The timeline is 0 for a standby
 */
record ServerSample(Server.Running server, @Nullable Position end) {}
