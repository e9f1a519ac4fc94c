package org.rale.process.lab;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.rale.process.lab.Unchecked.unchecked;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;

/** Keeps checked exceptions, which a test could only pass on, out of the laboratory's methods. */
final class Unchecked {
  private Unchecked() {}

  static <T> T unchecked(Callable<T> action) {
    try {
      return action.call();
    } catch (RuntimeException e) {
      throw e;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    } catch (Exception e) {
      throw new IllegalStateException(e.toString(), e);
    }
  }

  static void sleep(Duration duration) {
    unchecked(() -> {
      Thread.sleep(duration.toMillis());
      return null;
    });
  }

  /** Returns a file's text; empty if the file, or the process that it describes, is gone. */
  static String textOf(Path file) {
    try {
      return new String(Files.readAllBytes(file), UTF_8);
    } catch (IOException e) {
      return "";
    }
  }
}
