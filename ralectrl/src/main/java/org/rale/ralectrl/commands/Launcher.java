package org.rale.ralectrl.commands;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ValueParser;
import org.rale.request.ErrorCode;

/** Finds the raled launcher. */
final class Launcher {
  static final String VARIABLE = "RALED";

  private static final String NAME = "raled";

  /** The script ralectrl names its own directory, in the checkout and when installed. */
  private static final String DIRECTORY_PROPERTY = "rale.bin";

  private Launcher() {}

  static Path raled(Map<String, String> environment) throws Failure {
    String named = environment.getOrDefault(VARIABLE, "");
    if (!named.isEmpty()) {
      return ValueParser.path(VARIABLE, named);
    }
    String beside = System.getProperty(DIRECTORY_PROPERTY);
    if (beside != null) {
      return Path.of(beside, NAME);
    }
    for (String directory : environment.getOrDefault("PATH", "").split(File.pathSeparator, -1)) {
      try {
        Path candidate = Path.of(directory.isEmpty() ? "." : directory, NAME);
        if (Files.isRegularFile(candidate) && Files.isExecutable(candidate)) {
          return candidate;
        }
      } catch (InvalidPathException _) {
        // There can be no file with an invalid path.
      }
    }
    throw Failure.of(
        ExitCode.FAILED,
        ErrorCode.INTERNAL,
        "raled not found",
        List.of("%s is not set, and raled is not in PATH.".formatted(VARIABLE)),
        "Run ralectrl through scripts/ralectrl, or set %s.".formatted(VARIABLE));
  }
}
