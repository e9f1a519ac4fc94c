package org.rale;

import org.rale.replica.ClusterView;
import org.rale.request.PathInfo;
import org.rale.wire.PeerMessage;

/**
 * Carries messages between this node and its peers. The daemon's implementation uses Netty; a test
 * can use a list.
 *
 * <p>Whichever thread runs the node's turns calls these methods, one at a time, and they must not
 * block. The exceptions are {@link #path} and {@link #close}.
 */
public interface Transport extends AutoCloseable {

  /**
   * Begins to receive messages. Called once, before the first message is sent.
   *
   * @param events receives the messages, and changes of the links
   * @param view the cluster as this node sees it at its start
   */
  void start(PeerEvents events, ClusterView view);

  /**
   * Announces a changed view of the cluster. From now on the transport should keep links to the
   * nodes in {@link ClusterView#peers}, and to no others.
   */
  void publish(ClusterView view);

  /**
   * Sends a message if it can. The message may be lost: if there is no connection to the node, or
   * if its queue is full.
   */
  void send(int nodeId, PeerMessage message);

  /** Ends a turn: messages that were queued during the turn should now be sent. */
  void flush();

  /**
   * Returns how long running peers may take to reach a node that has just started, in milliseconds.
   * An empty node waits that long before it founds a cluster, because it may have lost its disk.
   * The default suits peers that dial once a second; a transport without peers may return 0.
   */
  default int reconnectMs() {
    return 1_500;
  }

  /**
   * Returns whether {@link PeerEvents#linkUp} reports the version on which both nodes have agreed.
   * Otherwise the node cannot know its peers' releases, and leaves the table at format 5.
   */
  default boolean negotiatesVersions() {
    return false;
  }

  /** Returns what is known about the connection to the node. Any thread may call this. */
  default PathInfo path(int nodeId) {
    return PathInfo.NOTHING;
  }

  @Override
  void close();
}
