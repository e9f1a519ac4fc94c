package org.rale.agentkeys;

/**
 * Something that is wrong with a cluster. Programs decide by the code and the severity; the texts
 * are for people, and may be reworded in any release.
 *
 * @param subject the server concerned; empty for the cluster as a whole. An agent leaves it empty,
 *     and the diagnosis adds the agent's name
 * @param message what is wrong, as a phrase without a final period
 * @param hint what to do, in the same style; may be empty
 */
public record Problem(
    ProblemCode code, Severity severity, String subject, String message, String hint) {

  public static Problem of(ProblemCode code, String message) {
    return of(code, message, "");
  }

  public static Problem of(ProblemCode code, String message, String hint) {
    return new Problem(code, code.severity(), "", message, hint);
  }

  /** Reports that a part of the agent's routine work has failed. */
  public static Problem taskFailed(String purpose, String reason) {
    return Problem.of(ProblemCode.TASK_FAILED, "could not " + purpose + ": " + reason);
  }

  /** Returns a copy with this server as its subject. */
  public Problem about(String server) {
    return new Problem(code, severity, server, message, hint);
  }

  public Problem withHint(String other) {
    return new Problem(code, severity, subject, message, other);
  }

  public Problem withSeverity(Severity other) {
    return new Problem(code, other, subject, message, hint);
  }

  /** Returns a copy whose message begins with a consequence, such as "the switchover waits". */
  public Problem causing(String consequence) {
    return new Problem(code, severity, subject, consequence + ": " + message, hint);
  }

  /** Returns the subject and the message. */
  public String summary() {
    return subject.isEmpty() ? message : subject + ": " + message;
  }

  /** Returns the subject, the message and the hint on one line. */
  public String text() {
    return hint.isEmpty() ? summary() : summary() + "; " + hint;
  }
}
