package org.rale.agentkeys;

/** How serious a {@link Problem} is. */
public enum Severity {
  /** The problem needs attention. */
  WARNING,
  /** Applications cannot write. */
  CRITICAL;

  /** Returns the name in lower case, as programs see it. */
  public String word() {
    return Text.word(this);
  }
}
