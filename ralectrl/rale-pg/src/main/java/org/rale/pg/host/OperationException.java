package org.rale.pg.host;

import java.io.IOException;
import org.rale.owner.FileErrors;

/** An operation can't be carried out. The message is one line that says why, and what to do. */
public final class OperationException extends Exception {
  public OperationException(String message) {
    super(message.strip().replaceAll("\\s+", " "), null, false, false);
  }

  /** Describes an error of the file system or of starting a program. */
  public static OperationException of(IOException e) {
    return new OperationException(
        "a file operation failed ("
            + FileErrors.describe(e)
            + "): check free space and permissions");
  }

  public String text() {
    return String.valueOf(getMessage());
  }
}
