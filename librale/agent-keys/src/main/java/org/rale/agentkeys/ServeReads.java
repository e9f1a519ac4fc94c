package org.rale.agentkeys;

/** The values of serve_reads, which says whether load balancers may send reads to a standby. */
public enum ServeReads {
  /** The standby serves reads unless it has a delay. */
  AUTO,
  ON,
  OFF;

  /**
   * @param delayed whether the standby has recovery_min_apply_delay
   */
  public boolean admits(boolean delayed) {
    return switch (this) {
      case AUTO -> !delayed;
      case ON -> true;
      case OFF -> false;
    };
  }
}
