package org.rale.clusterdb;

import java.io.IOException;

/**
 * Thrown if the cluster.db of a running node was deleted, moved, replaced or overwritten (S-21).
 */
public final class FileLostException extends IOException {
  private static final long serialVersionUID = 1L;

  public FileLostException(String message) {
    super(message);
  }
}
