package org.rale.protocol;

import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;

/**
 * Thrown if a line is not a valid request. It has no stack trace, because any client can cause it
 * as often as it likes.
 */
final class RefusedException extends Exception {
  private static final long serialVersionUID = 1L;

  private final transient Failed failure;

  RefusedException(Failed failure) {
    super(failure.message(), null, false, false);
    this.failure = failure;
  }

  static RefusedException badRequest(String message, String hint) {
    return new RefusedException(Failed.of(ErrorCode.BAD_REQUEST, message, hint));
  }

  Failed failure() {
    return failure;
  }
}
