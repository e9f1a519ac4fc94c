package org.rale.raled.io;

/**
 * Thrown if a port or socket could not be bound. The message is a whole sentence for the operator.
 */
public final class PortException extends Exception {
  private static final long serialVersionUID = 1L;

  public PortException(String message) {
    super(message);
  }

  public PortException(String message, Throwable cause) {
    super(message, cause);
  }
}
