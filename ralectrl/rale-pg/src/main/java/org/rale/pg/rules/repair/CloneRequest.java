package org.rale.pg.rules.repair;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Job;

/**
 * What has become of an administrator's request for a clone. While that is refused, a running
 * standby stays in service.
 */
public final class CloneRequest {
  private static final long AGAIN_MS = 10_000;

  private boolean pending;
  private Job.Clone.Method method = Job.Clone.Method.BESIDE;
  private @Nullable Problem obstacle;
  private long refusedAt = LONG_AGO;

  /** Returns whether the request or its terms have changed, which voids any plan. */
  boolean update(Observation seen) {
    Job.Clone.Method allowed = seen.report().consent().allows(seen.cluster());
    boolean requested = seen.report().reinit() && !hasLapsed(seen);
    if (requested == pending && allowed == method) {
      return false;
    }
    pending = requested;
    method = allowed;
    retryNow();
    return true;
  }

  /**
   * Returns whether a stopped server must not start, because an administrator has condemned its
   * data. That does not apply while it may have acknowledged commits that no other server has.
   */
  public static boolean keepsStopped(Observation seen) {
    ClusterState cluster = seen.cluster();
    // Unlike Report.reinit, the warning excludes the clones after a cutover.
    return seen.report().notes().warnings().stream()
            .anyMatch(warning -> warning.code() == ProblemCode.REINIT_PENDING)
        && !cluster.lastHolder().equals(seen.node())
        && !(cluster.has(Key.SYNC) && cluster.syncAllows(seen.node()));
  }

  private static boolean hasLapsed(Observation seen) {
    Consent consent = seen.report().consent();
    return !consent.equals(Consent.NONE)
        && consent.allows(seen.cluster()) == Job.Clone.Method.BESIDE;
  }

  public boolean isPending() {
    return pending;
  }

  public boolean isDue(Observation seen) {
    return pending && seen.since(refusedAt) >= AGAIN_MS;
  }

  Job.Clone.Method method() {
    return method;
  }

  public Optional<Problem> obstacle() {
    return Optional.ofNullable(obstacle);
  }

  void refused(Observation seen, Problem problem) {
    if (pending) {
      obstacle = problem;
      refusedAt = seen.now();
    }
  }

  void retryNow() {
    obstacle = null;
    refusedAt = LONG_AGO;
  }
}
