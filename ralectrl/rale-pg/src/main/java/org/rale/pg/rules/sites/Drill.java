package org.rale.pg.rules.sites;

import java.util.function.Supplier;
import org.rale.agentkeys.Site;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.Server;

/**
 * Keeps a drill from reaching production (P-24). PostgreSQL reads the settings for that only at its
 * start, so this class knows how the server was started, and says when it must start again.
 */
public final class Drill {

  private final Supplier<Site> site;

  /** Whether the present or last run of PostgreSQL is a drill's; see {@code Command.Start}. */
  private boolean confined;

  Drill(Supplier<Site> site, boolean confined) {
    this.site = site;
    this.confined = confined;
  }

  /** The writes of a test outlast the drill on each server, until that has rejoined production. */
  private boolean isWanted(Observation seen) {
    return site.get().state().isDrill() || site.get().isOfDrill(seen.position().timeline());
  }

  /** Notes a start of PostgreSQL, and returns whether it is to be a drill's. */
  public boolean starting(Observation seen) {
    confined = isWanted(seen);
    return confined;
  }

  public boolean isConfined() {
    return confined;
  }

  /** Returns whether neither clients nor the other site may take this server for a real one. */
  public boolean covers(Observation seen) {
    return isWanted(seen) || (confined && seen.running());
  }

  /**
   * Returns whether a standby runs with the wrong settings. A primary needs no such rule, because
   * it gives up the lock whenever a drill begins or ends.
   */
  public boolean needsRestart(Observation seen) {
    // A server that is still starting may need the drill's WAL to get any further.
    return seen.server() instanceof Server.Standby
        ? confined != isWanted(seen)
        : isExposed(seen) && !seen.writable();
  }

  /** Returns whether the site holds a drill, and PostgreSQL runs without its settings. */
  boolean isExposed(Observation seen) {
    return site.get().state().isDrill() && seen.running() && !confined;
  }

  public String reasonForRestart() {
    return "restarting PostgreSQL " + (confined ? "without" : "with") + " the settings of a drill";
  }
}
