package org.rale.pg.rules.switchover;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.diagnosis.Successors;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.sync.StandbyChoice;

/** Runs the {@link SwitchoverChecks} without a request, and warns of what would refuse one. */
public final class SwitchoverRehearsal {
  private @Nullable SwitchoverChecks checks;
  private List<Problem> warnings = List.of();
  private long checkedAt = LONG_AGO;
  private long hinderedSince;

  public List<Problem> warnings() {
    return warnings;
  }

  public void step(Observation seen, Server.Primary primary) {
    if (seen.reportedAt() - checkedAt < Policy.POLL_INTERVAL_MS / 2) {
      return;
    }
    checkedAt = seen.reportedAt();
    warnings = List.of();
    // The diagnosis has its own warning for a cluster without any candidate.
    if (seen.cluster().has(Key.SWITCHOVER) || Successors.ready(seen.cluster()).isEmpty()) {
      checks = null;
      return;
    }
    if (checks == null) {
      checks = new SwitchoverChecks(seen, /* forced= */ false);
      hinderedSince = seen.now();
    }
    String target =
        SwitchoverChecks.best(seen, primary, StandbyChoice.standbys(seen.cluster(), primary));
    SwitchoverChecks.Obstacle obstacle = checks.obstacle(seen, primary, target);
    // The diagnosis names each slot that would be lost, so that it can be accepted by name.
    if (obstacle == null || obstacle.check() == SwitchoverChecks.Check.SLOTS) {
      checks = null;
    } else if (checks.isStalledBy(seen, obstacle)
        && seen.since(hinderedSince) >= SwitchoverChecks.STALL_MS) {
      warnings = List.of(obstacle.problem().causing("a switchover would be refused"));
    }
  }
}
