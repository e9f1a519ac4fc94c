package org.rale.raled.startup.rejoin;

/** Thrown if the node does not rejoin. Its data is unchanged. The message is for the operator. */
public final class RejoinException extends Exception {
  private static final long serialVersionUID = 1L;

  /** The reason. */
  public enum Kind {
    /** An argument or a file in the data directory is wrong, so trying again is useless. */
    WRONG,
    /** The cluster did not agree. It may do so later. */
    REFUSED,
    /** The process was asked to stop in the meantime. */
    STOPPED
  }

  private final Kind kind;

  RejoinException(Kind kind, String message) {
    super(message);
    this.kind = kind;
  }

  public Kind kind() {
    return kind;
  }
}
