package org.rale;

/**
 * Runs a node's turns on an event loop of the program, see {@link Rale#runOn}. If that loop also
 * reads and writes the sockets, no message has to pass from one thread to another.
 *
 * <p>Both methods always get the same task. They must return at once, and run it later, always on
 * the same thread. One run answers all calls that came before it began. The task throws if the node
 * has failed.
 */
public interface Scheduler {
  /**
   * Runs the task as soon as the loop has read what waits in its sockets. Called on any thread, for
   * each input.
   */
  void soon(Runnable turn);

  /**
   * Runs the task at a time of {@link System#nanoTime}, in place of the time given before. Called
   * by the task.
   */
  void at(long nanoTime, Runnable turn);
}
