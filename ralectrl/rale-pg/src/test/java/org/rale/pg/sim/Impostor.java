package org.rale.pg.sim;

import org.jspecify.annotations.Nullable;
import org.rale.pg.rules.model.Server;
import org.rale.sim.SimFailure;

/**
 * A WAL receiver that no agent started, and that uses a standby's name: a restored backup, or
 * pg_receivewal. It reconnects whenever it is disconnected.
 *
 * <p>No agent can prevent what such a receiver acknowledges in its first seconds, so the model
 * begins to acknowledge only when the primary's agent has had time to act.
 */
final class Impostor {
  private static final long NOTICE_MS = 7000;
  private static final long RETRY_MS = 5000;

  final String name;
  long flushed;

  private final Postgres primary;
  private final World world;
  private final long leavesAt;
  private long arrivedAt;
  private Server.@Nullable Client client;
  private long connectsAt;
  private long startedFrom;

  Impostor(Postgres primary, String name, long until) {
    this.primary = primary;
    this.name = name;
    world = primary.machine.world;
    arrivedAt = world.now();
    connectsAt = arrivedAt;
    leavesAt = until + NOTICE_MS;
  }

  void tick() {
    long now = world.now();
    if (world.store.state().server(name) == null) {
      // Until that server has registered, the name is anybody's, and no commit waits for it.
      arrivedAt = now;
    }
    if (now >= leavesAt || !world.faults.isActive()) {
      primary.impostor = null;
    } else if (client == null && now >= connectsAt) {
      client = world.newClient("elsewhere");
      startedFrom = primary.disk.log.end();
    } else if (client != null && hasHadNotice(arrivedAt)) {
      flushed = primary.disk.log.end();
      world.saw(Seen.IMPOSTOR_ACKNOWLEDGED);
      if (hasHadNotice(connectsAt + NOTICE_MS)) {
        throw new SimFailure("an impostor of " + name + " stays connected");
      }
    }
  }

  private boolean hasHadNotice(long since) {
    return world.now() >= Math.max(since, primary.machine.disturbedUntil) + NOTICE_MS;
  }

  void disconnect(Server.Client ended) {
    if (ended.equals(client)) {
      world.saw(Seen.IMPOSTOR_DISCONNECTED);
      client = null;
      flushed = 0;
      connectsAt = world.in(0, RETRY_MS);
    }
  }

  /** Returns its row in pg_stat_replication; null while it is disconnected. */
  Server.@Nullable Sender row() {
    return client == null
        ? null
        : new Server.Sender(
            name, client, true, Math.max(flushed, startedFrom), 0, primary.syncCommit.counts(name));
  }
}
