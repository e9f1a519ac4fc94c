package org.rale.pg.rules;

import org.rale.postgres.Address;

/**
 * The settings that decisions depend on. docs/POSTGRESQL.md explains each.
 *
 * @param address where the other servers reach this one
 * @param maximumLag in bytes
 * @param fast whether failover is fast; never in mode off
 */
public record Policy(
    String node,
    Address address,
    long ttlMs,
    long fenceMarginMs,
    Mode mode,
    long healthTimeoutMs,
    long startTimeoutMs,
    long maximumLag,
    boolean mayLead,
    boolean fast) {

  /** The values of synchronous_mode. */
  public enum Mode {
    OFF,
    ON,
    STRICT
  }
}
