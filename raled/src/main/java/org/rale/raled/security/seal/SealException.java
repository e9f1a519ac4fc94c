package org.rale.raled.security.seal;

import java.io.IOException;

/** The other side of a sealed channel broke its rules, or does not know the shared secret. */
public final class SealException extends IOException {
  private final boolean timeout;

  SealException(String message) {
    this(message, false);
  }

  private SealException(String message, boolean timeout) {
    super(message);
    this.timeout = timeout;
  }

  static SealException timeout(String message) {
    return new SealException(message, true);
  }

  /** Whether the other side has only been silent. */
  public boolean isTimeout() {
    return timeout;
  }
}
