package org.rale.raled.startup.rejoin;

/** Thrown if a server can't help at the moment. The message says why. */
final class ServerUnavailableException extends Exception {
  private static final long serialVersionUID = 1L;

  ServerUnavailableException(String message) {
    super(message);
  }
}
