package org.rale.dstore;

/** Limits for {@link Sessions}, as explained in {@link StoreLimits}. Tests use small ones. */
record SessionBounds(int sessions, int sessionOutcomes, int outcomes) {
  static final SessionBounds DEFAULT =
      new SessionBounds(
          StoreLimits.MAX_SESSIONS, StoreLimits.MAX_SESSION_OUTCOMES, StoreLimits.MAX_OUTCOMES);

  SessionBounds {
    // One client's outcomes must always fit, so that making room never drops those of the client in
    // use
    if (sessions < 1 || sessionOutcomes < 1 || outcomes < sessionOutcomes) {
      throw new IllegalArgumentException("session bounds are too small");
    }
  }
}
