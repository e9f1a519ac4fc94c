package org.rale.pg.admin;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Update;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;

/**
 * Begins or ends maintenance. Writing {@link Key#PAUSE} is not enough: an agent that has yet to
 * read it would restart a server that the administrator has just stopped.
 */
public enum Maintenance {
  PAUSE,
  RESUME;

  /** Outlasts a restart of an agent and, with any usual ttl, the report of a dead one. */
  public static final Duration PATIENCE = Duration.ofMinutes(1);

  private static final Duration QUIET = Duration.ofSeconds(5);

  private final String command = "rale-pg " + name().toLowerCase(Locale.ROOT);

  /**
   * Makes the change, and waits until every running agent reports that it obeys.
   *
   * @return false if the cluster was in that state already
   */
  public boolean run(ClusterAdmin admin, Duration patience, Consumer<String> warn)
      throws Failure, InterruptedException {
    // A change is sent only once, so a read first finds an endpoint that works.
    boolean wasPaused = admin.store.read().has(Key.PAUSE);
    String by = admin.settings.node().isEmpty() ? "-" : admin.settings.node();
    admin.write(this == PAUSE ? Update.NONE.put(Key.PAUSE, by) : Update.NONE.delete(Key.PAUSE));

    ClusterState state = awaitAgents(admin, Deadline.in(patience));
    for (String server : state.missing()) {
      warn.accept(
          "%s cannot confirm %s, because its agent is not running or does not reach raled"
              .formatted(server, command));
    }
    return wasPaused != (this == PAUSE);
  }

  private ClusterState awaitAgents(ClusterAdmin admin, Deadline deadline)
      throws Failure, InterruptedException {
    Deadline quiet = Deadline.in(QUIET);
    for (ClusterState state = admin.next(); ; state = admin.next()) {
      if (state.has(Key.PAUSE) != (this == PAUSE)) {
        throw Failure.failed("another command has undone " + command, "See rale-pg list.");
      }
      String late = String.join(", ", unconfirmed(state));
      if (late.isEmpty()) {
        return state;
      } else if (deadline.isOver()) {
        throw Failure.failed(
            command + " is recorded, but was not confirmed by " + late,
            "See the agent's log there, and repeat the command.");
      } else if (quiet.isOver()) {
        admin.progress("waiting for " + late);
      }
    }
  }

  private static List<String> unconfirmed(ClusterState state) {
    long revision = state.get(Key.PAUSE).revision();
    return state.members().stream()
        .filter(member -> member.maintenance() != revision)
        .map(AgentReport::name)
        .toList();
  }
}
