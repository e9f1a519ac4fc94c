package org.rale.raled.process;

/** The exit codes of the process. Scripts and supervisors rely on them. */
public final class ExitCode {
  /** The daemon was asked to stop. */
  public static final int OK = 0;

  public static final int FAILED = 1;

  /** The usage or the configuration is wrong, so starting again is useless. */
  public static final int USAGE = 2;

  /** {@code cluster.db} is damaged, lost or another node's, so an administrator must act. */
  public static final int BAD_DATA = 3;

  private ExitCode() {}
}
