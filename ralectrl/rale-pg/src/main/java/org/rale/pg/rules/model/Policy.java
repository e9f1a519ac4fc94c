package org.rale.pg.rules.model;

import java.util.Locale;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.PauseRisks;
import org.rale.agentkeys.Traits;

/**
 * The settings that decisions depend on. docs/reference/POSTGRESQL.md explains each.
 *
 * @param address where the other servers reach this one
 * @param maximumLag in bytes
 * @param fast whether failover is fast; never in mode off
 * @param standIn whether a primary that is alone may use the {@code StandIn}
 * @param poolers a hash of the setting pgbouncers; empty if that lists none
 * @param waitsForOtherSite whether a {@code ColdBoot} waits for the other site
 * @param cautiousToleranceMs the tolerance while there are {@link PauseRisks}. If pause_tolerance
 *     is set, that is its value too
 */
public record Policy(
    String node,
    Address address,
    long ttlMs,
    long fenceMarginMs,
    Mode mode,
    long healthTimeoutMs,
    long stallTimeoutMs,
    long startTimeoutMs,
    long maximumLag,
    boolean mayLead,
    boolean fast,
    boolean standIn,
    Traits traits,
    String poolers,
    boolean waitsForOtherSite,
    long cautiousToleranceMs) {

  /** For hints. A reload refuses may_lead beside apply_delay. */
  public static final String TO_LET_LEAD =
      "set may_lead = on, remove any apply_delay, and run rale-pg reload";

  /** What an unset pause_tolerance means while a failover would destroy nothing. */
  public static final long SHORTEST_TOLERANCE_MS = 300;

  /** What it means otherwise, if ttl allows that. */
  public static final long CAUTIOUS_TOLERANCE_MS = 5000;

  /** Both the store and the server are polled at least this often. */
  public static final long POLL_INTERVAL_MS = 1000;

  /** The last sign of life may be this old when a pause begins. */
  private static final long SIGN_OF_LIFE_MS = POLL_INTERVAL_MS + 500;

  /** Raises the limits that a tolerated pause would exceed. */
  public Policy {
    healthTimeoutMs = Math.max(healthTimeoutMs, traits.pauseToleranceMs() + SIGN_OF_LIFE_MS);
    stallTimeoutMs = Math.max(stallTimeoutMs, traits.pauseToleranceMs());
  }

  /** Returns the policy in effect. Call it on the configured one, because it only raises limits. */
  public Policy in(ClusterState cluster) {
    return cautiousToleranceMs > pauseToleranceMs() && cluster.has(Key.PAUSE_RISKS)
        ? with(address, traits.withTolerance(cautiousToleranceMs), poolers)
        : this;
  }

  public Policy withoutPoolers() {
    return with(address, traits, "");
  }

  /** Returns the policy with the address that the server has in such a run. */
  public Policy under(Confinement confinement) {
    return confinement.portShift() == 0
        ? this
        : with(
            confinement.addressOf(address),
            traits.withDrillShift(confinement.portShift()),
            poolers);
  }

  private Policy with(Address address, Traits traits, String poolers) {
    return new Policy(
        node,
        address,
        ttlMs,
        fenceMarginMs,
        mode,
        healthTimeoutMs,
        stallTimeoutMs,
        startTimeoutMs,
        maximumLag,
        mayLead,
        fast,
        standIn,
        traits,
        poolers,
        waitsForOtherSite,
        cautiousToleranceMs);
  }

  public long pauseToleranceMs() {
    return traits.pauseToleranceMs();
  }

  /** Returns whether the stand-in appears when the last standby is lost. */
  public boolean usesStandIn() {
    return standIn && mode == Mode.ON;
  }

  /** Returns how long the guard may be silent. */
  public long guardTimeoutMs() {
    return Math.max(ttlMs / 2, pauseToleranceMs() + SIGN_OF_LIFE_MS);
  }

  /** Returns from when on a sync or a confirmation counts as slow. */
  public long slowMs() {
    return stallTimeoutMs / 3;
  }

  /** The values of synchronous_mode, from the weakest to the strictest. */
  public enum Mode {
    OFF,
    ON,
    STRICT;

    /** Returns the value as rale-pg.conf has it. */
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
