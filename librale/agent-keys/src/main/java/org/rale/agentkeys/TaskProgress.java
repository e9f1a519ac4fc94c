package org.rale.agentkeys;

/**
 * How far a long task of a server has come.
 *
 * @param done in bytes
 * @param total in bytes, and often an estimate; {@link Text#UNKNOWN} if there is none
 */
public record TaskProgress(Task task, long done, long total) {
  /** The store and {@code rale-pg status} have these in lower case. */
  public enum Task {
    CLONE,
    /** A former primary replays its own WAL, so that it can be rewound. */
    CRASH_RECOVERY,
    /** WAL that pg_rewind needs is copied from the primary. */
    WAL_FETCH,
    REWIND,
    REPLAY,
    CHECKPOINT,
    /** A backup is copied over the data of a stopped primary. */
    RESTORE,
    /** A task of a later release. */
    OTHER;

    public String word() {
      return Text.word(this);
    }
  }

  public TaskProgress {
    done = Math.max(0, done);
    total = total <= 0 ? Text.UNKNOWN : Math.max(total, done);
  }

  /** Returns a task that has no measure yet. */
  public static TaskProgress begun(Task task) {
    return new TaskProgress(task, 0, Text.UNKNOWN);
  }

  /** Returns a phrase such as "clone in progress, 30 GB of 120 GB (25%)". */
  public String text() {
    String text = task.word().replace('_', ' ').replace("wal", "WAL") + " in progress";
    if (total == Text.UNKNOWN) {
      return done == 0 ? text : text + ", " + Text.size(done) + " so far";
    }
    long percent = (long) (100.0 * done / total);
    return text + ", " + Text.size(done) + " of " + Text.size(total) + " (" + percent + "%)";
  }
}
