package org.rale.pg.rules;

import java.util.Set;
import java.util.TreeSet;

/** A fast shutdown of PostgreSQL. It may take as long as it makes progress. */
final class Shutdown {
  private static final long STALL_MS = 20_000;

  /** How long receivers of WAL that are not standbys get to fetch the rest. */
  private static final long SENDERS_MS = 1000;

  private final Context c;
  private boolean active;
  private boolean waitsForArchive;
  private long since;
  private long sendersEndedAt;
  private Set<String> receivers = Set.of();

  Shutdown(Context c) {
    this.c = c;
  }

  /** Begins a shutdown that waits for all standbys to receive the last record. */
  void begin() {
    Set<String> standbys = new TreeSet<>();
    c.cluster.members().forEach(member -> standbys.add(member.name()));
    c.cluster.servers().forEach(server -> standbys.add(server.name()));
    begin(standbys, /* archive= */ true);
  }

  /** Begins a shutdown that waits only for these standbys, and perhaps for the archive. */
  void begin(Set<String> standbys, boolean archive) {
    if (active || !c.running()) {
      return;
    }
    active = true;
    since = c.now;
    sendersEndedAt = c.now;
    receivers = standbys;
    waitsForArchive = archive;
    c.health.expectStop();
    c.command(new Command.Stop());
  }

  /** Returns whether a shutdown is under way, and moves it along. */
  boolean step() {
    active &= c.running();
    if (!active) {
      return false;
    }
    c.hurry();
    if (c.health.stalledMs(since) >= STALL_MS) {
      c.fence("its shutdown has made no progress for " + STALL_MS / 1000 + " s");
    } else if (!waitsForArchive && c.isUnavailable(Server.Cause.ARCHIVING)) {
      c.fence("it has shut down, and the switchover does not wait for the archive");
    } else if (c.writable() && c.now - sendersEndedAt >= SENDERS_MS) {
      // A client of logical decoding may never confirm the last position.
      sendersEndedAt = c.now;
      c.command(new Command.EndSenders(receivers));
    }
    return true;
  }
}
