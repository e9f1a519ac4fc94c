package org.rale.clusterdb;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;

/** Takes a backup or a cluster.db from standard input. Its readers must seek, so it is copied. */
public final class StandardInput {
  /** Stands for the stream in place of a file's name. */
  public static final Path NAME = Path.of("-");

  private StandardInput() {}

  /** Copies the stream to a temporary file that has no name, and ends with the returned channel. */
  public static FileChannel copy(InputStream in, Map<String, String> environment)
      throws IOException {
    Path directory = temporaryDirectory(environment);
    try {
      FileChannel copy =
          FileChannel.open(
              Files.createTempFile(directory, "rale-", null),
              StandardOpenOption.READ,
              StandardOpenOption.WRITE,
              StandardOpenOption.DELETE_ON_CLOSE);
      try {
        OutputStream out = Channels.newOutputStream(copy);
        out.write(in.readNBytes(Layout.HEADER_BYTES));
        // Anything else is refused for its header, and may have no end.
        if (Header.isOurs(new ChannelFile(NAME, copy))) {
          in.transferTo(out);
        }
        return copy;
      } catch (IOException e) {
        copy.close();
        throw e;
      }
    } catch (IOException e) {
      throw FileStorage.failed(
          "copy standard input to the temporary directory (TMPDIR)", directory, e);
    }
  }

  private static Path temporaryDirectory(Map<String, String> environment) {
    String chosen = environment.getOrDefault("TMPDIR", "");
    if (!chosen.isEmpty()) {
      return Path.of(chosen);
    }
    // A container's root file system may be read-only.
    Path usual = Path.of(System.getProperty("java.io.tmpdir"));
    return Files.isWritable(usual) ? usual : Path.of("/dev/shm");
  }
}
