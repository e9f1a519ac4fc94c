package org.rale.raled.process;

import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.ClusterDbException;

/**
 * Thrown if a node could not start. The message is for the operator, so it names what is at fault.
 */
public final class StartException extends Exception {
  private final int exitCode;

  /**
   * @param exitCode one of {@link ExitCode}
   */
  public StartException(int exitCode, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.exitCode = exitCode;
  }

  public StartException(int exitCode, String message) {
    this(exitCode, message, null);
  }

  public int exitCode() {
    return exitCode;
  }

  /** Describes the problem with {@code cluster.db}, how it was detected, and what to do. */
  public static String describe(ClusterDbException e) {
    String words = e.getMessage() + ". " + e.detail() + " " + e.hint();
    return e.kind() == ClusterDbException.Kind.DAMAGED
        ? words + " \"ralectrl DB check " + e.file() + "\" shows what is still readable."
        : words;
  }
}
