package org.rale.client.output;

/**
 * Runs an action if INT, TERM or HUP terminates the process. The main thread keeps running until
 * the process exits.
 */
public final class ShutdownAction {
  private static volatile boolean used;

  private final Thread hook;

  /**
   * Registers the action, until {@link #cancel} is called.
   *
   * @param action runs in a thread of its own, or at once if the process is already ending
   */
  public ShutdownAction(Runnable action) {
    hook = Thread.ofPlatform().name("ralectrl-interrupted").unstarted(action);
    try {
      register(hook);
    } catch (IllegalStateException _) {
      action.run();
    }
  }

  private static void register(Thread hook) {
    used = true;
    Runtime.getRuntime().addShutdownHook(hook);
  }

  /** Ends the process, after the actions that are registered or running. */
  public static void exit(int code) {
    if (used) {
      System.exit(code);
    }
    // System.exit searches all jars for a logger, which takes 25 ms.
    Runtime.getRuntime().halt(code);
  }

  /** Cancels the action, and returns false if it is too late, because the process is ending. */
  public boolean cancel() {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
      return true;
    } catch (IllegalStateException _) {
      return false;
    }
  }
}
