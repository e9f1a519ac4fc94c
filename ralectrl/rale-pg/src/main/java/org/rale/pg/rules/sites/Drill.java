package org.rale.pg.rules.sites;

import java.util.function.Supplier;
import org.rale.agentkeys.Site;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.Confinement;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;

/**
 * Keeps a drill from reaching production (P-24). PostgreSQL reads the settings for that only at its
 * start, so this class knows how the server was started, and says when it must start again.
 */
public final class Drill {

  private final Supplier<Site> site;

  /** The confinement of the present or last run of PostgreSQL. */
  private Confinement confinement;

  Drill(Supplier<Site> site, Confinement inherited) {
    this.site = site;
    confinement = inherited;
  }

  /** The writes of a test outlast the drill on each server, until that has rejoined production. */
  private Confinement wanted(Observation seen) {
    Site own = site.get();
    int tried = own.state().follows() ? DrillTrial.portShift(seen.cluster()) : 0;
    if (tried != 0) {
      return Confinement.ofDrill(tried);
    }
    return own.state().isDrill() || own.isOfDrill(seen.position().timeline())
        ? Confinement.ofDrill(own.drillShift())
        : Confinement.NONE;
  }

  /** Notes a start of PostgreSQL, and returns how it is to run. */
  public Confinement starting(Observation seen) {
    confinement = wanted(seen);
    return confinement;
  }

  public boolean isConfined() {
    return confinement.drill();
  }

  /** Returns the policy that holds in a drill, with the address that the server has there. */
  public Policy restrict(Observation seen, Policy usual) {
    // The poolers may be production's too.
    return (covers(seen) ? usual.withoutPoolers() : usual).under(confinement);
  }

  /** Returns whether neither clients nor the other site may take this server for a real one. */
  public boolean covers(Observation seen) {
    return wanted(seen).drill() || (isConfined() && seen.running());
  }

  /**
   * Returns whether a standby runs with the wrong settings. A primary needs no such rule, because
   * it gives up the lock whenever a drill begins or ends.
   */
  public boolean needsRestart(Observation seen) {
    // A server that is still starting may need the drill's WAL to get any further.
    return seen.server() instanceof Server.Standby
        ? !confinement.equals(wanted(seen))
        : isExposed(seen) && !seen.writable();
  }

  /** Returns whether the site holds a drill, and PostgreSQL runs without its settings. */
  boolean isExposed(Observation seen) {
    return site.get().state().isDrill() && seen.running() && !confinement.equals(wanted(seen));
  }

  public String reasonForRestart(Observation seen) {
    return "restarting PostgreSQL %s the settings of a drill"
        .formatted(wanted(seen).drill() ? "with" : "without");
  }
}
