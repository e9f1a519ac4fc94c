package org.rale.pg.host;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A shell that sends the signals that Java can't. It runs until the JVM ends, so that a fence or a
 * promotion needs no new process. It is thread-safe.
 */
final class SignalShell {
  private static final long REPLY_MS = 1000;

  /** A command with so many IDs fits into any pipe, so writing it never blocks. */
  private static final int BATCH = 400;

  private @Nullable Process shell;

  /** See {@link Processes#signal}. */
  synchronized boolean send(String name, List<Long> pids) {
    for (int from = 0; from < pids.size(); from += BATCH) {
      StringBuilder command = new StringBuilder("kill -s " + name + " --");
      pids.subList(from, Math.min(pids.size(), from + BATCH))
          .forEach(pid -> command.append(' ').append(pid));
      if (!run(command + "; echo\n")) {
        // It must not send the signal later, when the IDs may belong to other processes.
        if (shell != null) {
          shell.destroyForcibly();
          shell = null;
        }
        return false;
      }
    }
    return true;
  }

  private boolean run(String command) {
    try {
      if (shell == null || !shell.isAlive()) {
        shell = new ProcessBuilder("sh").redirectError(ProcessBuilder.Redirect.DISCARD).start();
      }
      Process running = shell;
      running.getOutputStream().write(command.getBytes(StandardCharsets.US_ASCII));
      running.getOutputStream().flush();
      return Processes.await(REPLY_MS, 1, () -> hasReplied(running));
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean hasReplied(Process shell) {
    try {
      return shell.getInputStream().available() > 0 && shell.getInputStream().read() == '\n';
    } catch (IOException e) {
      return false;
    }
  }
}
