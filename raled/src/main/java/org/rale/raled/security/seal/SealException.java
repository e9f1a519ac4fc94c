package org.rale.raled.security.seal;

import java.io.IOException;

/** The other side of a sealed channel broke its rules, or does not know the shared secret. */
public final class SealException extends IOException {

  SealException(String message) {
    super(message);
  }
}
