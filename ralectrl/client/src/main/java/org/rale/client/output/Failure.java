package org.rale.client.output;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.request.ErrorCode;

/** A failed command: what failed, why, and what the user can do about it. */
public final class Failure extends Exception {
  private final int exitCode;
  private final ErrorCode code;
  private final List<String> details;
  private final @Nullable String hint;
  private final @Nullable String json;

  private Failure(
      int exitCode,
      ErrorCode code,
      String message,
      List<String> details,
      @Nullable String hint,
      @Nullable String json) {
    super(message);
    this.exitCode = exitCode;
    this.code = code;
    this.details = List.copyOf(details);
    this.hint = hint;
    this.json = json;
  }

  /** Creates the failure of a local operation, with exit code 1. */
  public static Failure failed(String message, @Nullable String hint) {
    return of(ExitCode.FAILED, ErrorCode.INTERNAL, message, List.of(), hint);
  }

  /** Creates the failure for a wrong command line. */
  public static Failure usage(String message, String hint) {
    return new Failure(
        ExitCode.USAGE, ErrorCode.BAD_REQUEST, message, List.of(), hint, /* json= */ null);
  }

  /**
   * Creates a failure that this program found itself.
   *
   * @param exitCode one of {@link ExitCode}, or the exit code of a program that this one started
   */
  public static Failure of(
      int exitCode, ErrorCode code, String message, List<String> details, @Nullable String hint) {
    return new Failure(exitCode, code, message, details, hint, /* json= */ null);
  }

  /**
   * Creates a failure from a server's error reply.
   *
   * @param json the reply as received
   */
  public static Failure replied(
      ErrorCode code,
      String message,
      List<String> details,
      @Nullable String hint,
      @Nullable String json) {
    return new Failure(ExitCode.of(code), code, message, details, hint, json);
  }

  /**
   * Creates a failure with an error code that servers don't have.
   *
   * @param json the whole failure as JSON, with that code
   */
  public static Failure ofOwnCode(
      int exitCode, String message, List<String> details, @Nullable String hint, String json) {
    return new Failure(exitCode, ErrorCode.INTERNAL, message, details, hint, json);
  }

  /** Returns the same failure with additional details, without duplicates. */
  public Failure with(List<String> more) {
    Set<String> all = new LinkedHashSet<>(details);
    all.addAll(more);
    return new Failure(exitCode, code, text(), List.copyOf(all), hint, json);
  }

  /** Returns the message. Unlike {@link #getMessage} it is never null. */
  public String text() {
    String message = getMessage();
    return message == null ? "" : message;
  }

  public int exitCode() {
    return exitCode;
  }

  public ErrorCode code() {
    return code;
  }

  public List<String> details() {
    return details;
  }

  public @Nullable String hint() {
    return hint;
  }

  /**
   * Returns the whole failure as JSON if it came from a server or {@link #ofOwnCode}, otherwise
   * null.
   */
  public @Nullable String json() {
    return json;
  }

  /** Returns the message, the details and the hint in one line. */
  public String sentence() {
    String text = details.isEmpty() ? text() : text() + ": " + String.join(": ", details);
    return hint == null ? text : text + (text.endsWith(".") ? " " : ". ") + hint;
  }
}
