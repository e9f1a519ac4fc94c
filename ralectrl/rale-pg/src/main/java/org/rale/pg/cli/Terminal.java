package org.rale.pg.cli;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;

/** The standard streams of a command. */
public record Terminal(InputStream in, PrintStream out, PrintStream err) {
  private static final int MAX_LINE_BYTES = 64 << 10;

  /** Writes a failure, and returns its exit code. */
  public int report(Failure failure) {
    note(failure.sentence());
    return failure.exitCode();
  }

  /** Writes an error in the command line, and returns its exit code. */
  public int reportUsage(Failure failure) {
    note(failure.text());
    failure.details().forEach(detail -> err.println("  " + Output.printable(detail)));
    err.println("Usage: " + CommandTable.SYNOPSIS);
    err.println(failure.hint());
    return failure.exitCode();
  }

  /** Writes a line to standard error. */
  public void note(String text) {
    err.println("rale-pg: " + Output.printable(text));
  }

  /**
   * Asks for confirmation.
   *
   * @throws Failure unless the answer is "yes"
   */
  public void confirm(String question) throws Failure {
    String answer = ask(question + " Type yes to continue: ");
    if (answer == null) {
      throw Failure.failed("no answer, so nothing was changed", "A script can confirm with --yes.");
    }
    if (!answer.equalsIgnoreCase("yes")) {
      throw Failure.failed(
          "not confirmed, so nothing was changed", "To confirm, type yes in full.");
    }
  }

  /** Returns the answer without surrounding blanks; null if there is none. */
  @Nullable String ask(String prompt) {
    err.print(prompt);
    err.flush();
    String answer = readLine();
    if (answer == null) {
      err.println();
      return null;
    }
    return answer.strip();
  }

  /** Reads nothing beyond the line, since the next one may answer another question. */
  @Nullable String readLine() {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    try {
      for (int next; line.size() < MAX_LINE_BYTES && (next = in.read()) != '\n'; line.write(next)) {
        if (next < 0) {
          return line.size() == 0 ? null : line.toString(StandardCharsets.UTF_8);
        }
      }
    } catch (IOException e) {
      return null;
    }
    return line.toString(StandardCharsets.UTF_8);
  }

  /** Returns whether a person types the input. */
  boolean isInteractive() {
    try {
      String device = Files.readSymbolicLink(Path.of("/proc/self/fd/0")).toString();
      return in.equals(System.in) && device.matches("/dev/(pts/.*|tty.*|console|hvc.*)");
    } catch (IOException e) {
      return false;
    }
  }
}
