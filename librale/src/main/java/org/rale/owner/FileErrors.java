package org.rale.owner;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;

/** Puts the failures of file operations into the system's words. */
public final class FileErrors {
  private FileErrors() {}

  /** Returns the cause, such as "Read-only file system", without the file or a class name. */
  public static String reason(IOException e) {
    if (e instanceof AccessDeniedException) {
      return "Permission denied";
    }
    if (e instanceof NoSuchFileException) {
      return "No such file or directory";
    }
    if (e instanceof FileAlreadyExistsException) {
      return "File exists";
    }
    if (e instanceof DirectoryNotEmptyException) {
      return "Directory not empty";
    }
    if (e instanceof NotDirectoryException) {
      return "Not a directory";
    }
    return e instanceof FileSystemException known && known.getReason() != null
        ? known.getReason()
        : String.valueOf(e.getMessage());
  }

  /** Returns the file and the cause. Java's own message is often just the file. */
  public static String describe(IOException e) {
    return e instanceof FileSystemException known && known.getReason() == null
        ? e.getMessage() + ": " + reason(e)
        : String.valueOf(e.getMessage());
  }
}
