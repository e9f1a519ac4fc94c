package org.rale.raled.page;

import static org.rale.raled.page.Finding.Level.BROKEN;
import static org.rale.raled.page.Finding.Level.HINT;
import static org.rale.raled.page.Finding.Level.WARNING;

import java.util.ArrayList;
import java.util.List;
import org.rale.raled.postgres.PostgresKeys.Extent;
import org.rale.request.Room;

/** Says whether the store has room, and whether the page knows all that is in it. */
final class StoreDiagnosis {
  private static final String MAKE_ROOM =
      "Writes that do not fit are refused. Delete unused keys, or raise max_size on all nodes"
          + " and restart them one by one.";

  private StoreDiagnosis() {}

  /**
   * @param bytes what counts against {@code max_size}; -1 if that is not known
   * @param maxBytes {@code max_size}; 0: there is no limit
   * @param searched where PostgreSQL clusters were looked for
   */
  static List<Finding> of(long bytes, long maxBytes, Extent searched) {
    List<Finding> findings = new ArrayList<>();
    Room room = Room.of(bytes, maxBytes);
    if (room == Room.NONE) {
      findings.add(new Finding(BROKEN, "The data has reached max_size", MAKE_ROOM));
    } else if (room == Room.LOW) {
      findings.add(new Finding(WARNING, "The data has nearly reached max_size", MAKE_ROOM));
    }
    if (searched != Extent.ALL) {
      findings.add(
          new Finding(
              searched == Extent.PART ? WARNING : HINT,
              "PostgreSQL clusters may be missing on this page",
              "The store has more keys than this page can search, or this node is too busy."
                  + " \"rale-pg list\" and \"patronictl list\" show each cluster."));
    }
    return findings;
  }
}
