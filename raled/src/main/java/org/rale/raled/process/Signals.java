package org.rale.raled.process;

import com.sun.jna.Library;
import com.sun.jna.Native;
import com.sun.jna.Pointer;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the signals of the operating system.
 *
 * <p>{@code sun.misc.Signal} is not an official API, but the only way to do this. Its module,
 * jdk.unsupported, will stay until there is a replacement. Since javac warns at each use and the
 * warning can't be suppressed, the class is used by reflection. Each signal is handled on a thread
 * of its own.
 *
 * <p>SIGQUIT stops the daemon at once. The Java virtual machine reserves this signal: it prints the
 * stacks of all threads, and refuses a handler in Java. So the C library is called to restore the
 * kernel's default action, which ends the process immediately. Everything that was acknowledged is
 * on disk. With -Xrs the virtual machine would not touch SIGQUIT, but it would then also refuse
 * handlers for INT, TERM and HUP (seen on Java 17 and 25).
 */
public final class Signals {
  private static final Logger log = LoggerFactory.getLogger(Signals.class);
  private static final int SIGQUIT = 3;

  /** The function of the C library. A null handler means SIG_DFL. */
  private interface CLibrary extends Library {
    @Nullable Pointer signal(int number, @Nullable Pointer handler);
  }

  private Signals() {}

  /** Restores the default action of SIGQUIT, which ends the process. */
  public static void letQuitKill() {
    try {
      Native.load("c", CLibrary.class).signal(SIGQUIT, null);
    } catch (UnsatisfiedLinkError e) {
      log.warn("SIGQUIT prints thread stacks instead of stopping raled: {}", e.getMessage());
    }
  }

  /**
   * Installs the handlers.
   *
   * @param actions by the name of the signal, without SIG
   */
  public static void install(Map<String, Runnable> actions) {
    try {
      Class<?> signal = Class.forName("sun.misc.Signal");
      Class<?> handler = Class.forName("sun.misc.SignalHandler");
      Method handle = signal.getMethod("handle", signal, handler);
      for (Map.Entry<String, Runnable> entry : actions.entrySet()) {
        Object named = signal.getConstructor(String.class).newInstance(entry.getKey());
        handle.invoke(null, named, handler(handler, entry.getValue()));
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(
          "this Java runtime does not support signal handlers: " + e.getMessage(), e);
    }
  }

  private static Object handler(Class<?> type, Runnable action) {
    return Proxy.newProxyInstance(
        type.getClassLoader(),
        new Class<?>[] {type},
        (proxy, method, arguments) -> {
          // The virtual machine calls no other method than {@code handle}.
          action.run();
          return null;
        });
  }
}
