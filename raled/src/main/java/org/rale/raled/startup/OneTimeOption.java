package org.rale.raled.startup;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.FileStorage;
import org.rale.clusterdb.LostFile;
import org.rale.owner.Root;
import org.rale.settings.AtomicFile;
import org.rale.text.Shell;

/**
 * The option that replaced the node's data, and that every start since then has had. If the next
 * start has it too, it was left in a unit or a container's command, and must not act again.
 *
 * <p>It is recorded after the data is replaced. A restore is recorded before the node serves, so a
 * crash in between repeats it, but loses no write. A run with {@code --exit-when-done} is not a
 * start, and neither reads nor changes the record.
 *
 * @param option the option with its value
 * @param backup identifies the backup that was restored; empty for other options
 */
public record OneTimeOption(String option, String backup) {
  static final String FILE = "cluster.start";

  private static final String VERSION = "version=1";
  private static final int MAX_BYTES = 64 << 10;

  /** Returns the record; empty if there is none, or no data that it could protect. */
  static Optional<OneTimeOption> read(Path directory) throws IOException {
    Path file = directory.resolve(FILE);
    if (!Files.exists(file)
        || (Files.notExists(directory.resolve("cluster.db"))
            && Files.notExists(directory.resolve(LostFile.SAVED)))) {
      return Optional.empty();
    }
    try (InputStream in = Root.read(file)) {
      String[] lines = new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8).split("\n", 3);
      if (lines.length < 3 || !lines[0].equals(VERSION) || !lines[2].endsWith("\n")) {
        throw new IOException(
            "file \""
                + file
                + "\" is damaged, or from a later release: start without --replace and"
                + " --force-new-cluster, or add --exit-when-done to carry them out");
      }
      return Optional.of(new OneTimeOption(lines[2].substring(0, lines[2].length() - 1), lines[1]));
    }
  }

  /** Whether the previous start had this option too. */
  public boolean isRecordedIn(Path directory) throws IOException {
    return read(directory).equals(Optional.of(this));
  }

  /** Records the option durably. This process must hold the directory's lock. */
  public void write(Path directory) throws IOException {
    AtomicFile.replace(
        directory.resolve(FILE),
        (VERSION + "\n" + backup + "\n" + option + "\n").getBytes(StandardCharsets.UTF_8),
        PosixFilePermissions.fromString("rw-------"),
        null);
  }

  /** Notes a start without such an option, after which its next use is deliberate. */
  public static void forget(Path directory) {
    if (Files.exists(directory.resolve(FILE))) {
      try (FileStorage storage = FileStorage.openForRepair(directory)) {
        storage.delete(FILE);
        storage.syncDirectory();
      } catch (IOException | ClusterDbException _) {
        // The node is already running, or can't use its directory. The start will report that.
      }
    }
  }

  /**
   * Tells the operator why the option does nothing.
   *
   * @param again the options that repeat it, without {@code --exit-when-done}
   */
  public String warning(Path configFile, List<String> again) {
    return option
        + " was carried out at an earlier start, and is not repeated. Remove it from the start"
        + " command. To repeat it on purpose, stop raled and run: raled --config "
        + Shell.word(configFile.toAbsolutePath().toString())
        + " "
        + String.join(" ", again.stream().map(Shell::word).toList())
        + " --exit-when-done";
  }
}
