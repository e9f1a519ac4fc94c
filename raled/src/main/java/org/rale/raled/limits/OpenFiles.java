package org.rale.raled.limits;

import com.sun.jna.Library;
import com.sun.jna.Native;

/** Tells how many file descriptors this process may have open at a time. */
public final class OpenFiles {
  /** The function of the C library that is called. */
  private interface CLibrary extends Library {
    int getdtablesize();
  }

  private OpenFiles() {}

  /**
   * The soft limit. The Java virtual machine has raised it to the hard limit at its start ({@code
   * MaxFDLimit}).
   */
  public static int limit() {
    try {
      int limit = Native.load("c", CLibrary.class).getdtablesize();
      return limit > 0 ? limit : Integer.MAX_VALUE;
    } catch (LinkageError e) {
      // JNA's native library could not be loaded, so the limit is unknown and only max_connections
      // counts.
      return Integer.MAX_VALUE;
    }
  }
}
