package org.rale.pg.server.slots;

import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.Host;
import org.rale.pg.server.session.SqlSession;

/** Takes the steps of a {@link SlotPlan}. */
final class SlotSteps {
  private static final int CHECKPOINT_WAIT_MS = 50;

  /**
   * Only creating a slot shows where it begins, since a restartpoint may be under way. The
   * temporary one retains the WAL during the exchange, and PostgreSQL drops it after an error.
   */
  private static final String RENEW =
      """
      do $$ begin
        if (pg_create_physical_replication_slot('rale_slot_renewal', true, true)).lsn <= '%2$s' then
          perform pg_drop_replication_slot('%1$s');
          perform pg_copy_physical_replication_slot('rale_slot_renewal', '%1$s', false);
        end if;
        perform pg_drop_replication_slot('rale_slot_renewal');
      end $$
      """;

  private final Host host;
  private @Nullable Problem warning;

  private SlotSteps(Host host) {
    this.host = host;
  }

  /** Returns the last problem; null if there was none. */
  static @Nullable Problem takeAll(Host host, SqlSession session, List<SlotPlan.Step> steps)
      throws SQLException {
    SlotSteps run = new SlotSteps(host);
    for (SlotPlan.Step step : steps) {
      run.take(session, step);
    }
    return run.warning;
  }

  /**
   * Takes one step. A failure becomes a warning, and does not hold up the steps for other slots.
   */
  private void take(SqlSession session, SlotPlan.Step step) throws SQLException {
    try {
      switch (step) {
        case SlotPlan.Create(String slot) ->
            session.change("select pg_create_physical_replication_slot('" + slot + "', true)");
        case SlotPlan.CreateUnused(String slot) ->
            session.change("select pg_create_physical_replication_slot('" + slot + "')");
        case SlotPlan.Renew(String slot, long lsn) ->
            session.change(RENEW.formatted(slot, Position.format(lsn)));
        case SlotPlan.Advance(String slot, long lsn) ->
            session.query(
                "select pg_replication_slot_advance('%s', '%s')"
                    .formatted(slot, Position.format(lsn)));
        case SlotPlan.Drop drop -> drop(session, drop);
        case SlotPlan.Reclaim _ -> requestCheckpoint();
        case SlotPlan.NoRoom(String slot) ->
            warning =
                Problem.of(
                    ProblemCode.SLOT_LIMIT_REACHED,
                    "could not create the slot " + slot + ": all replication slots are in use",
                    "raise max_replication_slots, or set slot_size to 0");
      }
    } catch (SQLException e) {
      if (SqlSession.endsSession(e) || SqlSession.isLocked(e)) {
        throw e;
      }
      // A standby may have connected since the slots were listed.
      if (!(step instanceof SlotPlan.Advance && "55006".equals(e.getSQLState()))) {
        warning = Problem.taskFailed("maintain a replication slot", SqlSession.describe(e));
      }
    }
  }

  private void drop(SqlSession session, SlotPlan.Drop drop) throws SQLException {
    session.change(
        """
        select pg_terminate_backend(active_pid, 300) from pg_replication_slots
          where slot_name = '%1$s';
        select pg_drop_replication_slot('%1$s')
        """
            .formatted(drop.slot()));
    String message = "dropped the slot %s: %s".formatted(drop.slot(), drop.reason());
    if (drop.equals(SlotPlan.Drop.ARCHIVE_UNNEEDED)) {
      host.log().info(message);
    } else {
      host.log().warn(message);
    }
  }

  /** Begins a checkpoint, which goes on after its session has been closed. */
  private void requestCheckpoint() {
    try (SqlSession requester = SqlSession.open(host, SqlSession.DATABASE)) {
      requester.setTimeout(CHECKPOINT_WAIT_MS);
      requester.change("checkpoint");
    } catch (SQLException e) {
      if (!SqlSession.isTimeout(e)) {
        warning = Problem.taskFailed("request a checkpoint", SqlSession.describe(e));
      }
    }
  }
}
