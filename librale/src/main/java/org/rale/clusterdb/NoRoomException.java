package org.rale.clusterdb;

import java.io.IOException;

/**
 * The system lacks the disk space or another resource for a write. The file is intact, and can
 * still be used. The message has the figures.
 */
public final class NoRoomException extends IOException {
  private static final long serialVersionUID = 1L;

  private final Lack lack;
  private final String why;

  NoRoomException(long bytes, long written, ResourceExhaustedException cause) {
    this(
        "after "
            + written
            + " bytes of the new file; the old one takes "
            + bytes
            + ": "
            + cause.getMessage(),
        cause);
  }

  /** For the file itself, which could not be extended. */
  NoRoomException(long bytes, ResourceExhaustedException cause) {
    this("cluster.db takes " + bytes + " bytes: " + cause.getMessage(), cause);
  }

  private NoRoomException(String why, ResourceExhaustedException cause) {
    super(why, cause);
    this.lack = cause.lack();
    this.why = why;
  }

  public Lack lack() {
    return lack;
  }

  /** Returns the message, which is never null. */
  public String why() {
    return why;
  }
}
