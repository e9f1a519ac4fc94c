package org.rale.ralectrl.output;

/**
 * Runs an action if INT, TERM or HUP terminates the process. The main thread keeps running until
 * the process exits.
 */
public final class ShutdownAction {
  private final Thread hook;

  /**
   * Registers the action, until {@link #cancel} is called.
   *
   * @param action runs in a thread of its own, or at once if the process is already ending
   */
  public ShutdownAction(Runnable action) {
    hook = new Thread(action, "ralectrl-interrupted");
    try {
      Runtime.getRuntime().addShutdownHook(hook);
    } catch (IllegalStateException e) {
      action.run();
    }
  }

  /** Cancels the action. */
  public void cancel() {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The process is already ending, so the action is running.
      return;
    }
  }
}
