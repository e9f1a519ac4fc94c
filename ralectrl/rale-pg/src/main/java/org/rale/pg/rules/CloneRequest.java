package org.rale.pg.rules;

import static org.rale.pg.rules.Observation.LONG_AGO;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.postgres.Problem;

/**
 * What has become of an administrator's request for a clone. While that is refused, the standby
 * stays in service.
 */
final class CloneRequest {
  private static final long AGAIN_MS = 10_000;

  private boolean pending;
  private Job.Clone.Method method = Job.Clone.Method.BESIDE;
  private @Nullable Problem obstacle;
  private long refusedAt = LONG_AGO;

  /** Returns whether the request or its terms have changed, which voids any plan. */
  boolean update(Observation seen) {
    Consent consent = seen.report().consent();
    Job.Clone.Method allowed = consent.allows(seen.cluster());
    boolean lapsed = !consent.equals(Consent.NONE) && allowed == Job.Clone.Method.BESIDE;
    boolean requested = seen.report().reinit() && !lapsed;
    if (requested == pending && allowed == method) {
      return false;
    }
    pending = requested;
    method = allowed;
    retryNow();
    return true;
  }

  boolean isPending() {
    return pending;
  }

  boolean isDue(Observation seen) {
    return pending && seen.since(refusedAt) >= AGAIN_MS;
  }

  Job.Clone.Method method() {
    return method;
  }

  Optional<Problem> obstacle() {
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
