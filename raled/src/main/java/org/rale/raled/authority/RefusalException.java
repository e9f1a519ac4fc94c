package org.rale.raled.authority;

import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;
import org.rale.settings.BadValueException;

/** Ends a request or a renewal with a failure for the user. */
final class RefusalException extends Exception {
  private final Failed failure;

  RefusalException(Failed failure) {
    super(failure.message(), null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
    this.failure = failure;
  }

  RefusalException(ErrorCode code, String message, String hint) {
    this(Failed.of(code, message, hint));
  }

  static RefusalException unusableKeys(Exception cause) {
    return new RefusalException(
        ErrorCode.INTERNAL,
        "could not use the node's keys: "
            + (cause instanceof BadValueException bad ? bad.reason() : cause),
        "correct that");
  }

  Failed failure() {
    return failure;
  }
}
