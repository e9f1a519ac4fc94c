package org.rale.clusterdb;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A file could not be created, opened or extended because the system lacks a resource. */
public final class ResourceExhaustedException extends IOException {
  private static final long serialVersionUID = 1L;

  private final Lack lack;

  public ResourceExhaustedException(Lack lack, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.lack = lack;
  }

  public Lack lack() {
    return lack;
  }
}
