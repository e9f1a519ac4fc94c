package org.rale.pg.host;

import java.io.IOException;
import org.rale.agentkeys.Phrases;
import org.rale.client.output.Failure;
import org.rale.owner.FileErrors;

/** An operation can't be carried out. The message is one line that says why, and what to do. */
public final class OperationException extends Exception {
  private final String reason;
  private final String hint;
  private final int exitCode;

  public OperationException(String reason) {
    this(reason, "");
  }

  /**
   * @param hint what to do, as a phrase in lower case; empty if there is no advice
   */
  public OperationException(String reason, String hint) {
    this(reason, hint, 0);
  }

  /**
   * @param exitCode that of the program which has failed
   */
  public OperationException(String reason, String hint, int exitCode) {
    super(oneLine(hint.isEmpty() ? reason : reason + ": " + hint), null, false, false);
    this.reason = oneLine(reason);
    this.hint = oneLine(hint);
    this.exitCode = exitCode;
  }

  private static String oneLine(String text) {
    return text.strip().replaceAll("\\s+", " ");
  }

  /** Describes an error of the file system or of starting a program. */
  public static OperationException of(IOException e) {
    return new OperationException(
        "a file operation failed (" + FileErrors.describe(e) + ")",
        "check free space and permissions");
  }

  /** Returns the reason and the hint, for a log or a report. */
  public String text() {
    return String.valueOf(getMessage());
  }

  public String reason() {
    return reason;
  }

  /** Returns what to do; empty if there is no advice. */
  public String hint() {
    return hint;
  }

  /** Returns the exit code of the program that has failed; 0 if that is not known. */
  public int exitCode() {
    return exitCode;
  }

  /** Returns it as the failure of a command. */
  public Failure toFailure() {
    return Failure.failed(reason, hint.isEmpty() ? null : Phrases.sentence(hint));
  }
}
