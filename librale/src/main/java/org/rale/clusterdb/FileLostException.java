package org.rale.clusterdb;

import java.io.IOException;

/**
 * Thrown if the cluster.db of a running node was deleted, moved, replaced or overwritten (S-21).
 */
public final class FileLostException extends IOException {
  private static final long serialVersionUID = 1L;

  private final boolean restartable;

  FileLostException(String message, boolean restartable) {
    super(message);
    this.restartable = restartable;
  }

  /** Returns whether the next start will have all of the node's data, without anyone's help. */
  public boolean isRestartable() {
    return restartable;
  }
}
