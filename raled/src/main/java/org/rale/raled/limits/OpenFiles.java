package org.rale.raled.limits;

import org.rale.owner.CFunction;

/** Tells how many file descriptors this process may have open at a time. */
public final class OpenFiles {
  private OpenFiles() {}

  /**
   * The soft limit. The Java virtual machine has raised it to the hard limit at its start ({@code
   * MaxFDLimit}).
   */
  public static int limit() {
    int limit = CFunction.named("getdtablesize").call().value();
    return limit > 0 ? limit : Integer.MAX_VALUE;
  }
}
