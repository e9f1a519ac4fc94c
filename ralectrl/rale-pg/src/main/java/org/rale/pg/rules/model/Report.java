package org.rale.pg.rules.model;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.AgentStatus;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.KeptSlots;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.NearMisses;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Update;

/**
 * All that one look at the local server has found.
 *
 * @param data {@link Data#NONE} if there is no database
 * @param reinit whether {@code rale-pg reinit} has asked for a clone
 * @param scanningArchive whether a {@link Command.ScanArchive} is still under way
 * @param examined whether the notes have what was found in every database since the server started
 * @param failure why a command of this poll failed, and what to do; empty if none did. The commands
 *     after it were skipped
 */
public record Report(
    Server server,
    Data data,
    SessionState sessions,
    boolean reinit,
    Consent consent,
    boolean scanningArchive,
    boolean examined,
    String failure,
    Notes notes) {

  /**
   * What a primary knows of the WAL archive.
   *
   * @param timeline the timeline up to which the archive has every history file; 0 if not known
   * @param backlog the value for {@link Key#ARCHIVE_BACKLOG}; empty to delete the key, and null if
   *     not known
   * @param continues whether that was derived from an earlier value of the key
   * @param unarchivedSeconds see {@link AgentStatus#unarchivedSeconds}
   */
  public record Archived(
      long timeline, @Nullable String backlog, boolean continues, long unarchivedSeconds) {
    public static final Archived UNKNOWN = new Archived(0, null, false, Text.UNKNOWN);

    public Archived withUnarchivedSeconds(long seconds) {
      return new Archived(timeline, backlog, continues, seconds);
    }

    /** A backlog that an administrator has just deleted must not come back. */
    public boolean isNewTo(ClusterState cluster) {
      return backlog != null
          && continues == cluster.has(Key.ARCHIVE_BACKLOG)
          && !backlog.equals(cluster.get(Key.ARCHIVE_BACKLOG).value());
    }

    /** Adds the backlog to an update by the holder of the lock. */
    public Update addTo(Update update, ClusterState cluster) {
      if (backlog == null || !isNewTo(cluster)) {
        return update;
      }
      return backlog.isEmpty()
          ? update.delete(Key.ARCHIVE_BACKLOG)
          : update.put(Key.ARCHIVE_BACKLOG, backlog);
    }
  }

  /**
   * What the routine checks have found. Most of it is only passed on to the store.
   *
   * @param pendingRestart the settings that wait for a restart
   * @param settings the value for the key {@code settings/NODE}; empty if not known yet
   * @param effective the value for the details of that key
   * @param warnings conditions that need attention, each with what to do
   * @param durabilityRisks see {@link AgentReport#durabilityRisks}
   * @param mayAwaitReplay false only if the settings were seen not to ask for remote_apply
   * @param crowding see {@link AgentReport#crowding}
   */
  public record Notes(
      List<String> pendingRestart,
      String settings,
      String effective,
      Archived archived,
      List<Problem> warnings,
      String durabilityRisks,
      boolean mayAwaitReplay,
      KeptSlots slots,
      int crowding,
      Inventory inventory,
      NearMisses freezes) {
    public static final Notes NONE =
        new Notes(
            List.of(),
            "",
            "",
            Archived.UNKNOWN,
            List.of(),
            "",
            true,
            KeptSlots.NONE,
            0,
            Inventory.NONE,
            NearMisses.NONE);

    private static final String ACCESS_RULES = "pg_hba.conf=#";

    /** Returns the value for {@link AgentReport#accessRules}, which is one of the settings. */
    public String accessRules() {
      int start = settings.indexOf(ACCESS_RULES);
      return start < 0 ? "" : settings.substring(start + ACCESS_RULES.length()).split(" ", 2)[0];
    }
  }
}
