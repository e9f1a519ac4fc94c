package org.rale.pg.server.slots;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;

/**
 * Finds the logical slots of a former primary that could skip rows. Before PostgreSQL 16, they stay
 * valid while replay removes the catalog rows that they need. Only the poll thread uses it.
 */
final class StaleSlots {
  /** PostgreSQL ignores this file in a slot's directory, and removes it with the slot. */
  private static final String MARK = "rale-pg.stale";

  /** In ReplicationSlotOnDisk, the OID of the database follows a header and the slot's name. */
  private static final int DATABASE_OFFSET = 16 + 64;

  private final Host host;
  private boolean follows;
  private boolean marked;

  StaleSlots(Host host) {
    this.host = host;
  }

  boolean follows() {
    return follows;
  }

  /** Marks the slots without SQL, because the server may be promoted before it admits a session. */
  void observe(Report report, ClusterState cluster) {
    follows = host.version() < 16 && hasWalOfAnotherPrimary(report, cluster);
    try {
      if (follows && !marked) {
        for (Path slot : Disk.list(host.data().file("pg_replslot"))) {
          if (isLogical(slot)) {
            Disk.mark(slot.resolve(MARK));
          }
        }
      }
      marked = follows;
    } catch (IOException e) {
      // The next poll tries again. While the server follows, its slots are dropped without marks.
    }
  }

  /**
   * Being a standby proves nothing: a primary starts as one after a crash, and a demotion can be
   * undone. Only a promotion begins a timeline, so it is the timeline that tells.
   */
  private boolean hasWalOfAnotherPrimary(Report report, ClusterState cluster) {
    if (!(report.server() instanceof Server.Standby standby)) {
      return false;
    }
    long timeline = report.data().wal().end().timeline();
    PeerReport source = PeerReport.at(host, standby.vitals().source(), cluster);
    if (standby.streaming() && source != null && source.acceptsWrites()) {
      return source.position().timeline() == timeline;
    }
    // The WAL of a successor can also come from the archive.
    return isSuccessorsTimeline(timeline, host.settings().node(), cluster);
  }

  /** A server that has only been chosen records a position too, but before it takes the lock. */
  static boolean isSuccessorsTimeline(long timeline, String node, ClusterState cluster) {
    KnownServer last = cluster.reporter();
    return last != null
        && !last.name().equals(node)
        && last.name().equals(cluster.lastHolder())
        && cluster.get(Key.POSITION).revision() > cluster.get(Key.LAST).revision()
        && cluster.position().timeline() == timeline;
  }

  private static boolean isLogical(Path slot) throws IOException {
    if (!Files.isRegularFile(slot.resolve("state"))) {
      return false;
    }
    try (InputStream state = Files.newInputStream(slot.resolve("state"))) {
      byte[] start = state.readNBytes(DATABASE_OFFSET + Integer.BYTES);
      return start.length == DATABASE_OFFSET + Integer.BYTES
          && ByteBuffer.wrap(start).getInt(DATABASE_OFFSET) != 0;
    }
  }

  /** Returns the names of those that must be dropped, even if the server is the primary again. */
  List<String> among(List<SlotRow> rows) {
    return rows.stream()
        .filter(row -> !row.physical())
        .map(SlotRow::name)
        .filter(
            name -> follows || Disk.exists(host.data().file("pg_replslot/" + name + "/" + MARK)))
        .toList();
  }
}
