package org.rale.pg.rules;

import java.util.List;
import org.rale.postgres.KeptSlots;
import org.rale.postgres.Member;
import org.rale.postgres.Problem;

/**
 * All that one look at the local server has found.
 *
 * @param data {@link Data#NONE} if there is no database
 * @param reinit whether {@code rale-pg reinit} has asked for a clone
 * @param scanningArchive whether a {@link Command.ScanArchive} is still under way
 * @param failure why a command of this poll failed, and what to do; empty if none did. The commands
 *     after it were skipped
 */
public record Report(
    Server server,
    Data data,
    boolean reinit,
    boolean scanningArchive,
    String failure,
    Notes notes) {

  /**
   * What the agent only passes on to the store.
   *
   * @param pendingRestart the settings that wait for a restart
   * @param settings the value for the key {@code settings/NODE}; empty if not known yet
   * @param archivedTimeline the timeline up to which the archive has every history file; 0 if not
   *     known
   * @param warnings conditions that need attention, each with what to do
   * @param durabilityRisks see {@link Member#durabilityRisks}
   * @param crowding see {@link Member#crowding}
   */
  public record Notes(
      List<String> pendingRestart,
      String settings,
      long archivedTimeline,
      List<Problem> warnings,
      String durabilityRisks,
      KeptSlots slots,
      int crowding) {
    public static final Notes NONE = new Notes(List.of(), "", 0, List.of(), "", KeptSlots.NONE, 0);

    private static final String ACCESS_RULES = "pg_hba.conf=#";

    /** Returns the value for {@link Member#accessRules}, which is one of the settings. */
    String accessRules() {
      int start = settings.indexOf(ACCESS_RULES);
      return start < 0 ? "" : settings.substring(start + ACCESS_RULES.length()).split(" ", 2)[0];
    }
  }
}
