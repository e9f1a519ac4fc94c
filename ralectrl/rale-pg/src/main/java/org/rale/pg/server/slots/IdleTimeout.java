package org.rale.pg.server.slots;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;

/**
 * Protects the agent's slots from idle_replication_slot_timeout, which PostgreSQL 18 introduced.
 * They are idle by design, and have limits of their own. The setting still applies to other slots.
 *
 * @param seconds 0 if there is no timeout
 */
record IdleTimeout(long seconds) {
  /** The agent looks at its slots every 2 s, but not during a failover or its own restart. */
  private static final long LEAST_SECONDS = 60;

  private static final String IDLE =
      "select slot_name from pg_replication_slots where inactive_since < now() - interval '%s s' /"
          + " 4";

  /** Returns steps that advance slots to where they are, which PostgreSQL counts as a use. */
  List<SlotPlan.Step> renewals(SqlSession session, List<SlotPlan.Slot> kept, long walEnd)
      throws SQLException {
    if (seconds == 0) {
      return List.of();
    }
    List<String> idle =
        session.query(IDLE.formatted(seconds)).stream().map(ResultRow::text).toList();
    return kept.stream()
        .filter(slot -> idle.contains(slot.name()) && !slot.active())
        .filter(slot -> slot.restart() > 0 && slot.restart() <= walEnd)
        .<SlotPlan.Step>map(slot -> new SlotPlan.Advance(slot.name(), slot.restart()))
        .toList();
  }

  Optional<Problem> warning() {
    if (seconds == 0 || seconds >= LEAST_SECONDS) {
      return Optional.empty();
    }
    return Optional.of(
        Problem.of(
            ProblemCode.SLOT_LOST,
            "idle_replication_slot_timeout is only %s s, so PostgreSQL can invalidate the slots that retain WAL for the other servers and the archive"
                .formatted(seconds),
            "set it to 0 or to at least 1min, and run rale-pg reload"));
  }
}
