package org.rale.ralectrl.keys;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** Creates files that only their owner can read, and that end with this process. */
public final class TemporaryFile {
  private TemporaryFile() {}

  /** Returns TMPDIR, or else Java's temporary directory. */
  public static Path directory(Map<String, String> environment) {
    String named = environment.getOrDefault("TMPDIR", "");
    return Path.of(named.isEmpty() ? System.getProperty("java.io.tmpdir") : named);
  }

  /** On Unix, the file loses its name before this returns, and so before it has any content. */
  static FileChannel open(Path directory) throws IOException {
    return FileChannel.open(
        Files.createTempFile(directory, "ralectrl-", ""), READ, WRITE, DELETE_ON_CLOSE);
  }
}
