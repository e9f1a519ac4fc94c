package org.rale.raled;

import org.rale.raled.authority.Rotations;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.process.ExitCode;
import org.rale.raled.process.StartException;

/**
 * A running node, as {@link Main} sees it: replica, disk and network together.
 *
 * <p>The main thread calls {@link #start} once, and then {@link #awaitEnd} once. Any thread may
 * call the other methods at any time, even before and during the start. They return at once.
 */
public interface NodeLifecycle {

  /**
   * Opens {@code cluster.db} and the ports, and begins to serve.
   *
   * @param mayFound false for a node that returns to its cluster: it must not found a new one, even
   *     if all nodes of {@code cluster_members} are up
   * @return the ready line: {@code raled: node 1 ready (rale 127.0.0.1:7400/udp, dstore
   *     127.0.0.1:7401/tcp, control ...)}
   * @throws StartException if the node can't start. Everything that it had opened is closed again.
   *     A stop that is requested during the start does not cause this exception: the node starts,
   *     and then ends at once.
   */
  String start(boolean mayFound) throws StartException;

  /**
   * Asks the node to end. May be called again, and an immediate stop overrides an earlier graceful
   * one.
   *
   * @param graceful whether to hand over leadership and answer the waiting requests, within a
   *     limited time. Otherwise they are dropped. In both cases, nothing is lost that was
   *     acknowledged.
   */
  void requestStop(boolean graceful);

  /** The answer to STATUS, for the log (SIGUSR1). */
  String status();

  /** One line about queues, delays, links and memory, for the log (SIGUSR2). */
  String health();

  /**
   * Applies the reloadable keys of a configuration (SIGHUP). All other keys keep the values that
   * the node was created with.
   */
  void reload(NodeConfig config);

  /** Tells the node how to put changed keys in force. Called before the start. */
  void reloadKeysWith(Rotations.Reloader reloader);

  /**
   * How often the node's loop has run. The number grows many times a second as long as the node
   * makes progress, even if it has nothing to do.
   */
  long turns();

  /** Waits until the node is asked to end, by {@link #requestStop} or a client, or fails. */
  void awaitStop() throws InterruptedException;

  /**
   * Waits until the node has ended and has closed everything that it had opened.
   *
   * @return one of {@link ExitCode}
   */
  int awaitEnd() throws InterruptedException;
}
