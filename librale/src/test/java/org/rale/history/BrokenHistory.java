package org.rale.history;

/** Thrown if the clients' observations are inconsistent. */
public final class BrokenHistory extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public BrokenHistory(String message) {
    super(message);
  }
}
