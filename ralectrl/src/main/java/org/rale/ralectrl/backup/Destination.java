package org.rale.ralectrl.backup;

import java.io.IOException;
import org.rale.client.output.Failure;

/** Where a backup is written. */
public sealed interface Destination permits FileDestination, SpecialFile, StreamDestination {
  /**
   * Writes the whole backup, and returns its size in bytes.
   *
   * @throws IOException if the program's own output fails
   */
  long write(Download download) throws Failure, IOException;

  /** Returns whether the backup goes to this program's standard output. */
  boolean isStandardOutput();

  /** Returns whether another server's backup can take the place of one that has failed. */
  boolean canStartOver();
}
