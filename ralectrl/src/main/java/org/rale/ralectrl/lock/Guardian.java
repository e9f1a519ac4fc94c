package org.rale.ralectrl.lock;

import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;

/**
 * Sends signals to the command's process group, and kills the group if this program is killed.
 *
 * <p>The guardian is a shell in a session of its own that reads from a pipe. Whatever ends this
 * program, the kernel then closes the pipe. The shell is started beforehand, so that no process has
 * to be started when time is short.
 *
 * <p>The command survives if this shell is killed too, or if this program is killed between
 * starting the command and {@link #watch}. A LOCK that runs inside the command of another one has a
 * shell of its own: if the outer LOCK kills the inner ralectrl, that shell kills the inner command.
 */
final class Guardian implements AutoCloseable {
  /**
   * The first line of input is the process group, and each further line a signal to send. The line
   * "end" means that there is no process left to guard. If the input ends without it, this program
   * is gone. The second kill is for a command that has not moved to its own group yet, and so is a
   * single process.
   */
  private static final String SCRIPT =
      """
      trap '' HUP INT TERM
      read -r group || exit 0
      while read -r signal; do
        [ "$signal" != end ] || exit 0
        kill -s "$signal" -- "-$group"
      done
      kill -s KILL -- "-$group" || kill -s KILL "$group"
      """;

  private final Process shell;
  private final Writer pipe;

  private Guardian(Process shell) {
    this.shell = shell;
    this.pipe = shell.outputWriter(StandardCharsets.US_ASCII);
  }

  /**
   * @throws IOException if setsid or sh is missing
   */
  static Guardian start() throws IOException {
    ProcessBuilder builder = new ProcessBuilder("setsid", "--", "sh", "-c", SCRIPT);
    // The shell must not inherit the output streams: a process that reads the command's output to
    // its end would wait for the shell too.
    builder.redirectOutput(ProcessBuilder.Redirect.DISCARD);
    builder.redirectError(ProcessBuilder.Redirect.DISCARD);
    return new Guardian(builder.start());
  }

  /** Tells the shell which process group to guard. */
  void watch(long group) throws IOException {
    writeLine(Long.toString(group));
  }

  /**
   * Sends a signal to the process group.
   *
   * @param signal the name without "SIG"
   */
  void send(String signal) throws IOException {
    writeLine(signal);
  }

  private void writeLine(String line) throws IOException {
    pipe.write(line + "\n");
    pipe.flush();
  }

  /** Ends the shell without killing the group. */
  @Override
  public void close() {
    try {
      writeLine("end");
      pipe.close();
    } catch (IOException e) {
      shell.destroyForcibly();
    }
  }
}
