package org.rale.pg.sim;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.pg.rules.model.Policy;

/**
 * A combination of faults that a free choice would draw too rarely. Each theme has a block of 50
 * seeds in every 2,000: the first theme has 50 to 99, the second 100 to 149, and so on.
 */
enum Theme {
  SNAPSHOTS(Policy.Mode.STRICT, false, Fault.SNAPSHOT_RESTORED, Fault.BULK_LOAD, Fault.SLOW_LINK),
  LAG(Policy.Mode.OFF, false, Fault.NETWORK_CUT, Fault.POWER_LOST),
  SHARED_ARCHIVE(Policy.Mode.ON, true, Fault.FOREIGN_HISTORY),
  SWITCHOVERS(Policy.Mode.ON, true, Fault.SWITCHOVER, Fault.ARCHIVE_FAILS, Fault.LOGICAL_SENDER),
  FENCES(Policy.Mode.OFF, false, Fault.STORE_CUT, Fault.AGENT_STOPPED),
  FORKS(
      Policy.Mode.ON,
      false,
      Fault.NETWORK_CUT,
      Fault.POSTGRES_KILLED,
      Fault.POWER_LOST,
      Fault.FORCED_FAILOVER),
  RESTARTS(Policy.Mode.ON, false, Fault.RESTART, Fault.SNAPSHOT_RESTORED, Fault.MAY_LEAD_CHANGED),
  SLOW_STANDBYS(
      Policy.Mode.ON,
      false,
      Fault.SLOW_LINK,
      Fault.BULK_LOAD,
      Fault.POSTGRES_KILLED,
      Fault.POWER_LOST),
  LATE_WRITES(
      Policy.Mode.ON, false, Fault.SYNC_WRITE_HELD, Fault.POSTGRES_KILLED, Fault.STORE_FLAKY),
  CHALLENGES(Policy.Mode.ON, false, Fault.UNHEARD, Fault.AGENT_STOPPED),
  LATE_RECEIVERS(Policy.Mode.ON, false, Fault.UNHEARD, Fault.SLOW_SIGNALS, Fault.CLOCK_WRONG),
  DETACHMENTS(
      Policy.Mode.ON,
      false,
      Fault.UNHEARD,
      Fault.SLOW_REPLAY,
      Fault.POSTGRES_KILLED,
      Fault.SNAPSHOT_RESTORED),
  QUORUMS(
      Policy.Mode.ON,
      false,
      Fault.MAY_LEAD_CHANGED,
      Fault.SLOW_LINK,
      Fault.SLOW_DISK,
      Fault.STORE_READ_ONLY),
  RESTORES(
      Policy.Mode.ON,
      false,
      Fault.STORE_RESTORED,
      Fault.POWER_LOST,
      Fault.NETWORK_CUT,
      Fault.POSTGRES_KILLED),
  IMPOSTORS(Policy.Mode.STRICT, false, Fault.IMPOSTOR, Fault.SLOW_LINK),
  QUORUM_IMPOSTORS(Policy.Mode.ON, false, Fault.IMPOSTOR, Fault.SLOW_LINK, Fault.SLOW_SIGNALS),
  POOLERS(
      Policy.Mode.ON,
      false,
      Fault.SWITCHOVER,
      Fault.SWITCHOVER,
      Fault.RESTART,
      Fault.SERVICE_STOPPED,
      Fault.AGENT_KILLED,
      Fault.AGENT_STOPPED,
      Fault.POWER_LOST,
      Fault.STORE_FLAKY,
      Fault.POOLER_BUSY,
      Fault.POOLER_CUT),
  SUSPENSIONS(Policy.Mode.ON, false, Fault.SUSPENDED, Fault.SUSPENDED, Fault.STORE_RESTORED),
  RESETS(
      Policy.Mode.ON,
      true,
      Fault.WAL_RESET,
      Fault.POWER_LOST,
      Fault.AGENT_KILLED,
      Fault.NETWORK_CUT,
      Fault.MODE_CHANGED,
      Fault.STORE_FLAKY);

  final Policy.Mode mode;
  final boolean archive;
  final List<Fault> faults;

  Theme(Policy.Mode mode, boolean archive, Fault... faults) {
    this.mode = mode;
    this.archive = archive;
    this.faults = List.of(faults);
  }

  boolean isFast() {
    return faults.stream().anyMatch(Fault.FAST::contains);
  }

  /** Returns the sizes of clusters to choose from. */
  List<Integer> servers() {
    return switch (this) {
      case LATE_RECEIVERS, DETACHMENTS -> List.of(3, 3, 3, 3, 3, 4);
      case QUORUM_IMPOSTORS -> List.of(2, 3, 4);
      case QUORUMS -> List.of(3, 4, 4);
      default -> List.of(2, 2, 3);
    };
  }

  /** Returns the theme of a seed; null if it has none. */
  static @Nullable Theme of(long seed) {
    int block = (int) (seed % 2000 / 50);
    return block >= 1 && block <= values().length ? values()[block - 1] : null;
  }
}
