package org.rale.pg.rules.lock;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.KeptSlots;
import org.rale.agentkeys.NearMisses;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.StoredValue;
import org.rale.agentkeys.Traits;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.SessionState;
import org.rale.pg.rules.model.Wal;

/**
 * The store, the server and the clock as the agent of pg2 finds them. A test changes the fields.
 */
final class Situation {
  static final long TTL_MS = 10_000;
  static final long FENCE_MARGIN_MS = 1500;
  static final long EPOCH_MS = 1_700_000_000_000L;

  private final Map<String, StoredValue> keys = new HashMap<>();
  private long revision = 100;

  Server server = Observations.server("shut down");
  Data data = Data.NONE;
  long now;
  boolean fresh = true;
  boolean fast = true;
  long toleranceMs;
  long maximumLag;
  boolean examined;
  List<Problem> warnings = List.of();
  String accepted = "";
  Report.Archived archived = Report.Archived.UNKNOWN;
  NearMisses freezes = NearMisses.NONE;

  /**
   * Changes the store.
   *
   * @param changes {@code PATH=VALUE}, or {@code PATH} to delete the key, with semicolons between
   *     them. Each write takes a new revision above 100, unless the path ends with
   *     {@code @REVISION}
   */
  Situation store(@Nullable String changes) {
    for (String change : changes == null ? new String[0] : changes.split(";", -1)) {
      String[] parts = change.strip().split("=", 2);
      String[] path = parts[0].split("@", 2);
      if (parts.length == 1) {
        keys.remove(path[0]);
      } else {
        long at = path.length == 2 ? Long.parseLong(path[1]) : ++revision;
        keys.put(path[0], new StoredValue(at, parts[1]));
      }
    }
    return this;
  }

  /** Applies an update as the store does, and returns whether its conditions held. */
  boolean apply(Update update) {
    ClusterState before = cluster();
    if (update.conditions().stream()
        .anyMatch(each -> before.get(each.path()).revision() != each.revision())) {
      return false;
    }
    revision++;
    for (Update.Change change : update.changes()) {
      String value = change.value();
      keys.compute(
          change.path(), (_, _) -> value == null ? null : new StoredValue(revision, value));
    }
    return true;
  }

  ClusterState cluster() {
    return new ClusterState(keys, null);
  }

  Observation seen() {
    Policy policy =
        new Policy(
            "pg2",
            new Address("db2", 5432),
            TTL_MS,
            FENCE_MARGIN_MS,
            Policy.Mode.ON,
            5000,
            1500,
            30_000,
            maximumLag,
            true,
            fast,
            true,
            new Traits("east", 1, 0).withTolerance(toleranceMs),
            "",
            true,
            0);
    Report.Notes notes =
        new Report.Notes(
            List.of(),
            "",
            "",
            archived,
            warnings,
            "",
            true,
            KeptSlots.NONE,
            0,
            Inventory.NONE.withSettings(Map.of("accepted_warnings", accepted)),
            freezes);
    Report report =
        new Report(
            server, data, SessionState.UNTROUBLED, false, Consent.NONE, false, examined, "", notes);
    Observation.Identity identity = new Observation.Identity("i", "former");
    return new Observation(policy, identity, now, EPOCH_MS + now, cluster(), fresh, report, now);
  }

  /**
   * Returns data of the system 7.
   *
   * @param history {@code TIMELINE:LSN} for each fork, and then for the end, with blanks between
   */
  static Data data(String history, Data.Role role) {
    List<Position> all = Stream.of(history.split(" ")).map(Situation::position).toList();
    Wal wal = new Wal(all.getLast(), all.subList(0, all.size() - 1));
    return new Data("7", wal, wal.end().timeline(), role);
  }

  /** Parses {@code TIMELINE:LSN}. */
  static Position position(String text) {
    String[] parts = text.split(":", 2);
    return new Position(Long.parseLong(parts[0]), Long.parseLong(parts[1]));
  }

  static Server.Primary primary(
      String syncNames, List<Server.Sender> senders, Address... granting) {
    return new Server.Primary(
        new Server.Vitals(0, 0, 0, 0, 0, null, 0),
        2,
        syncNames,
        syncNames,
        senders,
        0,
        false,
        false,
        Set.of(),
        Set.of(granting));
  }
}
