package org.rale.pg.server.slots;

import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.server.session.SqlSession;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Inventory;

/** Lists the replication slots of other clients that no standby gets by itself. */
public final class ClientSlots {
  /**
   * PostgreSQL's own slots, such as that for the first copy of a subscribed table, begin with pg_.
   */
  private static final String QUERY =
      """
      select slot_name, slot_type = 'physical' as physical,
          to_jsonb(s) ->> 'failover' = 'true' as failover
        from pg_replication_slots s
        where not temporary and slot_name !~ '^pg_([0-9]+_sync_[0-9]+_[0-9]+|conflict_detection)$'
        order by slot_name
      """;

  private record Slot(String slotName, boolean physical, boolean failover) {}

  private ClientSlots() {}

  /** Returns an inventory with the slots and the version, but without settings. */
  public static Inventory read(SqlSession session, Host host, Slots own) throws SQLException {
    List<String> physical = new ArrayList<>();
    List<String> logical = new ArrayList<>();
    for (Slot slot : session.query(QUERY, Slot.class)) {
      if (slot.physical() && !own.isOwn(slot.slotName())) {
        physical.add(slot.slotName());
      } else if (!slot.physical() && !(slot.failover() && host.settings().slots().enabled())) {
        logical.add(slot.slotName());
      }
    }
    long version = session.row("show server_version_num").number();
    return new Inventory(version, physical, logical, Map.of());
  }

  /** Returns the names of all slots that the agents don't keep, even while PostgreSQL is down. */
  public static List<String> onDisk(Host host, ClusterState cluster) throws IOException {
    List<String> names =
        new ArrayList<>(
            Disk.list(host.data().file("pg_replslot")).stream().map(Disk::name).toList());
    names.remove(SlotPlan.ARCHIVE);
    cluster.servers().forEach(server -> names.remove(SlotPlan.slotName(server.name())));
    return names;
  }
}
