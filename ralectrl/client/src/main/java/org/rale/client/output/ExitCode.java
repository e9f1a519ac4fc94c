package org.rale.client.output;

import org.rale.request.ErrorCode;

/**
 * The exit codes of the program. The numbers are part of its interface, and scripts rely on them.
 */
public final class ExitCode {
  public static final int DONE = 0;

  /** The cluster refused the request, or the command failed. */
  public static final int FAILED = 1;

  /** The command line, or a file that it names, is invalid. */
  public static final int USAGE = 2;

  /** No server could be reached, there is no leader, or time ran out. */
  public static final int UNAVAILABLE = 3;

  public static final int NO_SUCH_KEY = 4;
  public static final int REVISION_MISMATCH = 5;

  /** The outcome is unknown: the change may have been made, or may still be made (S-15). */
  public static final int UNKNOWN_OUTCOME = 6;

  /** DB: the file is damaged, and raled would refuse it (S-05). */
  public static final int DAMAGED = 7;

  /** DB: the file can't be read, is not a cluster.db, or has a newer format. */
  public static final int UNREADABLE = 8;

  /** TXN: a condition did not hold, and the "else" list ran. */
  public static final int CONDITIONS_FAILED = 9;

  /** LEADER: the leader is not the server that was asked. */
  public static final int ANOTHER_LEADS = 10;

  /** LEADER: the server knows of no leader. */
  public static final int NO_LEADER_KNOWN = 11;

  /** LOCK: another client holds the lock, and the command was not started. */
  public static final int LOCK_IS_HELD = 121;

  /** LOCK: the lock was lost before the command had ended. */
  public static final int LOCK_LOST = 122;

  /** LOCK: the command was not started for any other reason. */
  public static final int LOCK_FAILED = 125;

  /** LOCK: the command can't be executed. The shell and env use the same code. */
  public static final int NOT_EXECUTABLE = 126;

  /** LOCK: the command does not exist. The shell and env use the same code. */
  public static final int COMMAND_NOT_FOUND = 127;

  /**
   * LOCK: if a signal ended the command, the exit code is this plus the signal's number, as in the
   * shell.
   */
  public static final int SIGNAL_BASE = 128;

  private ExitCode() {}

  /** Returns the exit code for a server's error reply. */
  public static int of(ErrorCode code) {
    return switch (code) {
      case KEY_NOT_FOUND -> NO_SUCH_KEY;
      case REVISION_MISMATCH, REVISION_TOO_OLD, REVISION_IN_FUTURE -> REVISION_MISMATCH;
      case UNKNOWN_OUTCOME -> UNKNOWN_OUTCOME;
      case NO_LEADER, TIMEOUT, SHUTTING_DOWN -> UNAVAILABLE;
      case BAD_REQUEST,
          UNKNOWN_COMMAND,
          KEY_TOO_LONG,
          VALUE_TOO_LARGE,
          LINE_TOO_LONG,
          NOT_MEMBER,
          MEMBERSHIP_REFUSED,
          NODE_UNREACHABLE,
          FORBIDDEN,
          STORE_FULL,
          OVERLOADED,
          INTERNAL,
          LEASE_NOT_FOUND,
          LEASE_LIMIT,
          NOT_SUPPORTED ->
          FAILED;
    };
  }
}
