package org.rale.raled.process;

import org.rale.owner.CFunction;

/**
 * Makes SIGQUIT stop the daemon at once.
 *
 * <p>The Java virtual machine reserves this signal: it prints the stacks of all threads, and
 * refuses a handler in Java. So the C library is called to restore the kernel's default action,
 * which ends the process immediately. Everything that was acknowledged is on disk. With -Xrs the
 * virtual machine would not touch SIGQUIT, but it would then also refuse handlers for INT, TERM and
 * HUP.
 */
public final class QuitSignal {
  private static final int SIGQUIT = 3;
  private static final long SIG_DFL = 0;

  private QuitSignal() {}

  /** Restores the default action of SIGQUIT, which ends the process. */
  public static void restoreDefault() {
    // The call fails only for a signal that does not exist or can't be handled.
    var _ = CFunction.named("signal").call(SIGQUIT, SIG_DFL);
  }
}
