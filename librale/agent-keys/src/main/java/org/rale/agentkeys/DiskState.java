package org.rale.agentkeys;

/** What an agent's probes say about the disks of its server's data and WAL. */
public enum DiskState {
  /** No probe has ended yet. */
  UNKNOWN,
  OK,
  /**
   * Nearly full, or recently slow. That is no fault, but no reason to move a primary there either.
   */
  STRAINED,
  SLOW,
  HUNG,
  /** Full, read-only or broken. */
  FAILING;

  /** Returns whether the disk has been holding up commits for some time. */
  public boolean isFaulty() {
    return this == SLOW || isUnusable();
  }

  public boolean isUnusable() {
    return this == HUNG || this == FAILING;
  }

  public String word() {
    return Text.word(this);
  }
}
