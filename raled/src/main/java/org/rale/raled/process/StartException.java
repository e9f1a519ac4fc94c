package org.rale.raled.process;

import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.ClusterDbException;
import org.rale.raled.io.Hint;

/**
 * Thrown if a node could not start. The reason is for the operator, so it names what is at fault.
 */
public final class StartException extends Exception {
  private final int exitCode;
  private final String reason;
  private final Hint hint;

  /**
   * @param exitCode one of {@link ExitCode}
   */
  public StartException(int exitCode, String reason, Hint hint, @Nullable Throwable cause) {
    super(cause);
    this.exitCode = exitCode;
    this.reason = reason;
    this.hint = hint;
  }

  public StartException(int exitCode, String reason, Hint hint) {
    this(exitCode, reason, hint, null);
  }

  public StartException(int exitCode, String reason) {
    this(exitCode, reason, Hint.NONE);
  }

  /** Describes the problem with {@code cluster.db}, how it was detected, and what to do. */
  public static StartException of(int exitCode, ClusterDbException e) {
    String check =
        e.kind() == ClusterDbException.Kind.DAMAGED
            ? " \"ralectrl DB check " + e.file() + "\" shows what is still readable."
            : "";
    return new StartException(
        exitCode, e.getMessage() + ". " + e.detail(), Hint.sentence(e.hint() + check), e);
  }

  /** Returns the same failure with another hint. */
  public StartException withHint(Hint other) {
    return new StartException(exitCode, reason, other, getCause());
  }

  public int exitCode() {
    return exitCode;
  }

  /** Returns the reason and the hint, as raled prints them. */
  @Override
  public String getMessage() {
    return hint.after(reason);
  }
}
