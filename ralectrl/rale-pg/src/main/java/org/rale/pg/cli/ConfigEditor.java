package org.rale.pg.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.client.config.ConfigFile;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ValueParser;
import org.rale.proc.CallerEnvironment;
import org.rale.settings.ConfigProblem;
import org.rale.settings.EditorText;
import org.rale.settings.Place;

/** Gets the text for config edit and config apply. */
final class ConfigEditor {
  private final Terminal terminal;

  /** The editor's file, which is kept unless the change succeeds. */
  private @Nullable Path edited;

  ConfigEditor(Terminal terminal) {
    this.terminal = terminal;
  }

  String read(String file) throws Failure {
    List<ConfigProblem> problems = new ArrayList<>();
    try {
      Optional<String> text =
          file.equals("-")
              ? EditorText.read(terminal.in(), new Place("standard input", 0), problems)
              : EditorText.read(ValueParser.path("FILE", file), "Check its name.", problems);
      return text.orElseThrow(() -> ConfigFile.invalid(problems.getFirst()));
    } catch (IOException e) {
      throw Failure.failed("could not read standard input: " + e.getMessage(), null);
    }
  }

  /** Lets the user edit a text, and returns the file with the result. */
  Path edit(String text) throws Failure, InterruptedException {
    try {
      Path file = Files.createTempFile("rale-pg-", ".conf");
      Files.writeString(file, text);
      edited = file;
      ProcessBuilder editor =
          new ProcessBuilder(
                  "sh", "-c", "exec ${VISUAL:-${EDITOR:-vi}} \"$1\"", "sh", file.toString())
              .inheritIO();
      CallerEnvironment.restoreLocale(editor.environment());
      if (editor.start().waitFor() != 0) {
        throw Failure.failed(
            "the editor has failed, so nothing was changed", "Set EDITOR to choose another.");
      }
      return file;
    } catch (IOException e) {
      throw Failure.failed(
          "could not run the editor: " + e.getMessage(),
          "Use rale-pg config show and apply instead.");
    }
  }

  void changeFailed() {
    if (edited != null) {
      terminal.note("your edit is kept in " + edited + ", for rale-pg config apply");
    }
  }

  void changeEnded(boolean dryRun) {
    if (edited != null && (dryRun || !edited.toFile().delete())) {
      terminal.note("your edit is kept in " + edited);
    }
  }
}
