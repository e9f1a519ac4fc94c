package org.rale.pg.rejoin;

import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.TaskProgress;
import org.rale.pg.host.Runner;

/** Reads what pg_basebackup and pg_rewind print with the option --progress. */
final class CopyProgress {
  private static final Pattern LINE = Pattern.compile(" *(\\d{1,15})/(\\d{1,15}) kB \\(");

  private CopyProgress() {}

  /** Returns a reader for a {@link Runner}, which passes all other lines on as messages. */
  static Predicate<String> reader(
      TaskProgress.Task task, Consumer<TaskProgress> progress, Consumer<String> messages) {
    return line -> {
      Matcher sizes = LINE.matcher(line);
      if (sizes.lookingAt()) {
        progress.accept(
            new TaskProgress(
                task, Long.parseLong(sizes.group(1)) << 10, Long.parseLong(sizes.group(2)) << 10));
      } else {
        messages.accept(line);
      }
      return true;
    };
  }

  /** Like {@link Runner.Output#error}, but never a line of progress. */
  static String error(Runner.Output output) {
    return LINE.matcher(output.error()).lookingAt() ? "exit code " + output.code() : output.error();
  }

  /**
   * pg_basebackup has no exit code for this. The server's warning comes first, but may be
   * translated.
   */
  static boolean isBadPage(String line) {
    return line.contains("checksum verification failed")
        || line.contains("checksum error occurred");
  }
}
