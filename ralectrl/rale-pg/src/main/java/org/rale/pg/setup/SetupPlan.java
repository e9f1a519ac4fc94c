package org.rale.pg.setup;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The decisions of a set-up.
 *
 * @param founds whether this server makes the cluster's database
 * @param certificates whether a new rale-pg.conf uses certificates, and not passwords
 */
record SetupPlan(
    DraftSettings draft,
    List<Installation> installations,
    LocalDatabases databases,
    @Nullable AdoptionReview review,
    @Nullable InheritedSettings inherited,
    Founder founder,
    boolean founds,
    boolean certificates) {

  boolean createsDatabase() {
    return founds && databases.version() == Installation.NEWEST;
  }
}
