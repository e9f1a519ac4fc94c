package org.rale.ralectrl.lock;

import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.Set;

/**
 * Sends signals to the command's process groups, and kills its session if this program is killed.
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
   * The first line of input is the session, and each further line a signal and a process group. The
   * line "end" means that there is no process left to guard. If the input ends without it, this
   * program is gone. The second kill is for a command that has not moved to its own session yet,
   * and so is a single process.
   *
   * <p>No system call signals a session, so the script searches /proc until it finds no further
   * group. It starts no process, because the command may have used up the limit. The name in a
   * process's status may contain line ends and parentheses.
   */
  private static final String SCRIPT =
      """
      trap '' HUP INT TERM
      read -r session || exit 0
      while read -r signal group; do
        [ "$signal" != end ] || exit 0
        kill -s "$signal" -- "-$group"
      done
      kill -s KILL -- "-$session" || kill -s KILL "$session"
      killed=' ' before=
      while [ "$killed" != "$before" ]; do
        before=$killed
        for file in /proc/[0-9]*/stat; do
          status=
          while read -r line; do status=$line; done <"$file"
          set -- ${status##*) }
          [ "$4" = "$session" ] || continue
          kill -s KILL -- "-$3"
          case $killed in *" $3 "*) ;; *) killed="$killed$3 " ;; esac
        done
      done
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
    // With bash as sh, exported functions and options would change what the script does.
    builder.environment().keySet().retainAll(Set.of("PATH"));
    // The shell must not inherit the output streams: a process that reads the command's output to
    // its end would wait for the shell too.
    builder.redirectOutput(ProcessBuilder.Redirect.DISCARD);
    builder.redirectError(ProcessBuilder.Redirect.DISCARD);
    return new Guardian(builder.start());
  }

  /** Tells the shell which session to guard. */
  void watch(long session) throws IOException {
    writeLine(Long.toString(session));
  }

  /**
   * Sends a signal to a process group.
   *
   * @param signal the name without "SIG"
   */
  void send(String signal, long group) throws IOException {
    writeLine(signal + " " + group);
  }

  private void writeLine(String line) throws IOException {
    pipe.write(line + "\n");
    pipe.flush();
  }

  /** Ends the shell without killing the session. */
  @Override
  public void close() {
    try {
      writeLine("end");
      pipe.close();
    } catch (IOException _) {
      shell.destroyForcibly();
    }
  }
}
