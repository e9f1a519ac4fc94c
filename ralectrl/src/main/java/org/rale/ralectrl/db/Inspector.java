package org.rale.ralectrl.db;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.BufferedLines;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.ClusterDbFile;
import org.rale.clusterdb.StandardInput;
import org.rale.clusterdb.Survey;
import org.rale.request.ErrorCode;

/** Prints the contents of one cluster.db, which it neither changes nor locks. */
public final class Inspector {
  private final Path path;
  private final @Nullable FileChannel opened;
  private final Output output;
  private final boolean values;

  /**
   * @param values whether to print the values of keys too
   */
  public Inspector(Path path, Output output, boolean values) {
    this(path, null, output, values);
  }

  private Inspector(Path path, @Nullable FileChannel opened, Output output, boolean values) {
    this.opened = opened;
    this.path = path;
    this.output = output;
    this.values = values;
  }

  /** Reads standard input to its end, and returns an inspector of its contents. */
  public static Inspector ofInput(
      InputStream in, Map<String, String> environment, Output output, boolean values)
      throws Failure {
    try {
      return new Inspector(StandardInput.NAME, StandardInput.copy(in, environment), output, values);
    } catch (IOException e) {
      throw FileFailures.unreadable(StandardInput.NAME, e);
    }
  }

  /**
   * Prints whether raled can start with the file, and summarizes its readable part.
   *
   * @throws Failure if the file is damaged or can't be read
   */
  public void check() throws Failure, IOException {
    OptionalLong daemon = RaledProcess.of(path);
    try (ClusterDbFile file = open()) {
      Survey survey = survey(file, /* applyLog= */ true);
      CheckReport report = new CheckReport(path, file, survey, daemon);
      output.line(output.isJson() ? report.json() : report.text());
      throwIfDamaged(survey);
      if (survey.reach().cutBytes() > 0 && daemon.isEmpty()) {
        output.note(
            "the file ends with an incomplete batch. Either a write was interrupted, as by a power"
                + " loss, and was never acknowledged; or the file was damaged or truncated later,"
                + " and its last changes are lost. If this is a copy, compare its size with the"
                + " original's");
      }
    }
  }

  /** Prints all records in the order of the file. */
  public void dump() throws Failure, IOException {
    OptionalLong daemon = RaledProcess.of(path);
    BufferedLines lines = new BufferedLines(output);
    try (ClusterDbFile file = open()) {
      noteIfBackup(file);
      DumpPrinter printer = new DumpPrinter(lines, output.isJson(), values);
      try {
        printer.end(file.records(printer), daemon);
      } catch (ClusterDbException e) {
        printer.stop();
        throw FileFailures.of(e);
      } catch (UncheckedIOException e) {
        // The output failed, and not the file.
        throw e.getCause();
      } catch (IOException e) {
        printer.stop();
        throw FileFailures.unreadable(path, e);
      }
    }
  }

  /**
   * Prints the keys, sorted by their bytes.
   *
   * @param snapshot whether to leave out the log
   */
  public void keys(boolean snapshot) throws Failure, IOException {
    try (ClusterDbFile file = open()) {
      Survey survey = survey(file, !snapshot);
      throwIfDamaged(survey);
      noteIfBackup(file);
      new KeysPrinter(output, values).print(survey, snapshot);
    }
  }

  private void noteIfBackup(ClusterDbFile file) throws IOException {
    if (file.isBackup()) {
      output.note(
          "this is a backup of cluster %s, not a node's data file"
              .formatted(MemberFormat.hex(file.identity().clusterId())));
    }
  }

  private ClusterDbFile open() throws Failure {
    try {
      return ClusterDbFile.open(path, opened);
    } catch (ClusterDbException e) {
      throw FileFailures.of(e);
    } catch (IOException e) {
      throw FileFailures.unreadable(path, e);
    }
  }

  private Survey survey(ClusterDbFile file, boolean applyLog) throws Failure {
    try {
      return file.survey(applyLog);
    } catch (IOException e) {
      throw FileFailures.unreadable(path, e);
    } catch (OutOfMemoryError _) {
      // The process can continue: only the table was too large, and nothing is left half done.
      throw Failure.of(
          ExitCode.FAILED,
          ErrorCode.INTERNAL,
          "not enough memory to load file \"" + path + "\"",
          List.of(
              "The file has %d bytes; the Java heap is limited to %d MiB."
                  .formatted(file.size(), Runtime.getRuntime().maxMemory() >> 20)),
          "Set RALE_JAVA_OPTS=-Xmx4g, or the node's heap size. DB dump needs little memory.");
    }
  }

  private static void throwIfDamaged(Survey survey) throws Failure {
    ClusterDbException damage = survey.damage();
    if (damage != null) {
      throw FileFailures.of(damage);
    }
  }
}
