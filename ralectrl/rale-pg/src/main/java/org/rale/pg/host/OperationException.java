package org.rale.pg.host;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;

/** An operation can't be carried out. The message is one line that says why, and what to do. */
public final class OperationException extends Exception {
  public OperationException(String message) {
    super(message.strip().replaceAll("\\s+", " "), null, false, false);
  }

  /** Describes an error of the file system or of starting a program. */
  public static OperationException of(IOException e) {
    String text = String.valueOf(e.getMessage());
    if (e instanceof FileSystemException file && file.getReason() == null) {
      text +=
          e instanceof AccessDeniedException
              ? ": permission denied"
              : e instanceof NoSuchFileException ? ": no such file" : ": it is in the way";
    }
    return new OperationException(
        "a file operation failed (" + text + "): check free space and permissions");
  }

  public String text() {
    return String.valueOf(getMessage());
  }
}
