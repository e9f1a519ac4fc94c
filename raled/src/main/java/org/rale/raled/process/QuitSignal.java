package org.rale.raled.process;

import com.sun.jna.Library;
import com.sun.jna.Native;
import com.sun.jna.Pointer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes SIGQUIT stop the daemon at once.
 *
 * <p>The Java virtual machine reserves this signal: it prints the stacks of all threads, and
 * refuses a handler in Java. So the C library is called to restore the kernel's default action,
 * which ends the process immediately. Everything that was acknowledged is on disk. With -Xrs the
 * virtual machine would not touch SIGQUIT, but it would then also refuse handlers for INT, TERM and
 * HUP (seen on Java 17 and 25).
 */
public final class QuitSignal {
  private static final Logger log = LoggerFactory.getLogger(QuitSignal.class);
  private static final int SIGQUIT = 3;

  /** The function of the C library. A null handler means SIG_DFL. */
  private interface CLibrary extends Library {
    @Nullable Pointer signal(int number, @Nullable Pointer handler);
  }

  private QuitSignal() {}

  /** Restores the default action of SIGQUIT, which ends the process. */
  public static void restoreDefault() {
    try {
      Native.load("c", CLibrary.class).signal(SIGQUIT, null);
    } catch (UnsatisfiedLinkError e) {
      log.warn("SIGQUIT prints thread stacks instead of stopping raled: {}", e.getMessage());
    }
  }
}
