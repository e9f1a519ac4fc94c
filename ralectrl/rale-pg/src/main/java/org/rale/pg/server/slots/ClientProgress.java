package org.rale.pg.server.slots;

import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.SlotClient;
import org.rale.agentkeys.SlotClient.State;
import org.rale.agentkeys.Text;
import org.rale.pg.server.session.SqlSession;

/**
 * Decides whether the clients of physical slots still follow the primary. A connection proves
 * nothing, because a standby that has forked off keeps one. Only the poll thread uses it.
 */
final class ClientProgress {
  /**
   * A physical slot of a primary.
   *
   * @param position how far its client has written; 0 if the slot retains no WAL
   * @param backup whether its client is taking a base backup
   * @param walEnd how far the primary has flushed. It is read after the position
   */
  record Sample(
      String name,
      long position,
      boolean connected,
      boolean backup,
      boolean invalidated,
      long walEnd) {
    /**
     * pg_receivewal advances restart_lsn only at the end of a segment, so write_lsn comes first.
     * pg_basebackup, whatever it calls itself, streams WAL through the later of two connections.
     */
    private static final String QUERY =
        """
        with senders as (
          select pid, w.state, write_lsn, application_name, client_addr, backend_start
          from pg_stat_get_wal_senders() w join pg_stat_get_activity(null) using (pid))
        select slot_name as name, coalesce(write_lsn, restart_lsn) - '0/0' as position,
          pid is not null as connected,
          exists (select from senders b
            where b.state = 'backup' and b.application_name = s.application_name
              and b.client_addr is not distinct from s.client_addr
              and b.backend_start <= s.backend_start) as backup,
          wal_status = 'lost' as invalidated, pg_current_wal_flush_lsn() - '0/0' as wal_end
        from pg_get_replication_slots() left join senders s on pid = active_pid
        where slot_type = 'physical' and not temporary
        """;

    static List<Sample> list(SqlSession session) throws SQLException {
      return session.query(QUERY, Sample.class);
    }
  }

  /**
   * @param furthest the client's highest position. A forked standby fetches the same WAL again and
   *     again, which is no progress
   * @param walEnd that of the last sample
   * @param since when the client last made progress, or lacked nothing
   */
  private record Track(long furthest, long walEnd, long since) {}

  private final Set<String> following;
  private final Set<String> stalled;
  private final Map<String, Track> tracks = new HashMap<>();
  private final Map<String, SlotClient> clients = new TreeMap<>();
  private Inventory lastReport = Inventory.NONE;

  /** Continues from an earlier agent's {@link #following()} and {@link #stalled()}. */
  ClientProgress(Collection<String> following, Collection<String> stalled) {
    this.following = new TreeSet<>(following);
    this.stalled = new TreeSet<>(stalled);
  }

  /** Returns the slots whose clients have been seen to follow, and are expected to go on. */
  Set<String> following() {
    return new TreeSet<>(following);
  }

  Set<String> stalled() {
    return new TreeSet<>(stalled);
  }

  /** Returns what to report, by slot; empty on a standby. */
  Map<String, SlotClient> clients() {
    return Map.copyOf(clients);
  }

  /**
   * Takes note on a standby of what the primary knows. After a failover, a client may never
   * connect.
   *
   * @param primary its current report; {@link Inventory#NONE} if there is none
   */
  void inherit(Inventory primary) {
    tracks.clear();
    clients.clear();
    following.removeIf(primary::lacksPhysicalSlot);
    for (String slot : primary.physicalSlots()) {
      switch (primary.client(slot).state()) {
        case STREAMING, DISCONNECTED -> {
          following.add(slot);
          stalled.remove(slot);
        }
        case STALLED -> {
          following.add(slot);
          stalled.add(slot);
        }
        case UNUSED, BACKUP, INVALIDATED -> following.remove(slot);
        case UNKNOWN -> {
          long before = lastReport.position(slot);
          if (before > 0 && primary.position(slot) > before) {
            following.add(slot);
            stalled.remove(slot);
          }
        }
      }
    }
    stalled.retainAll(following);
    lastReport = primary;
  }

  /**
   * Judges the slots of a primary.
   *
   * @param ofServers the slots of the cluster's own servers, which have other warnings
   * @param now in milliseconds
   */
  void update(List<Sample> samples, List<String> ofServers, long now) {
    clients.clear();
    for (Sample sample : samples) {
      String slot = sample.name();
      boolean retainsWal = sample.position() > 0 && !sample.invalidated();
      if (!retainsWal || sample.backup() || ofServers.contains(slot)) {
        following.remove(slot);
      } else if (sample.connected()) {
        following.add(slot);
      }
      long position = sample.position();
      if (following.contains(slot)) {
        long furthest = track(sample, now);
        position = sample.connected() ? position : furthest;
      } else {
        stalled.remove(slot);
      }
      // A position beyond the end is on another timeline.
      boolean comparable = retainsWal && position <= sample.walEnd();
      clients.put(
          slot,
          new SlotClient(state(sample), comparable ? sample.walEnd() - position : Text.UNKNOWN));
    }
    following.retainAll(clients.keySet());
    stalled.retainAll(following);
    tracks.keySet().retainAll(following);
  }

  /** Decides whether a client is stalled, and returns {@link Track#furthest}. */
  private long track(Sample sample, long now) {
    String slot = sample.name();
    long position = sample.position();
    long end = sample.walEnd();
    Track last = tracks.getOrDefault(slot, new Track(position, end, now));
    // After a rewind, a client can be up to date below its furthest position.
    boolean rewound = position < last.furthest() && position >= last.walEnd() && position <= end;
    long furthest = rewound ? position : Math.max(position, last.furthest());
    boolean well = rewound || furthest > last.furthest() || furthest == end;
    if (well) {
      stalled.remove(slot);
    } else if (now - last.since() >= SlotClient.PATIENCE.toMillis()) {
      stalled.add(slot);
    }
    tracks.put(slot, new Track(furthest, end, well ? now : last.since()));
    return furthest;
  }

  private State state(Sample sample) {
    if (sample.invalidated()) {
      return State.INVALIDATED;
    } else if (stalled.contains(sample.name())) {
      return State.STALLED;
    } else if (sample.connected()) {
      return sample.backup() ? State.BACKUP : State.STREAMING;
    }
    return following.contains(sample.name()) ? State.DISCONNECTED : State.UNUSED;
  }
}
