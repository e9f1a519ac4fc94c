package org.rale.replica;

import org.rale.clusterdb.DiskTask;
import org.rale.raft.Event;
import org.rale.request.PathInfo;
import org.rale.request.Response;
import org.rale.wire.PeerMessage;

/** Takes what a node wants done, in this order. No call may block or throw. */
public interface NodeOutbox {

  /**
   * Sends a message, which may be lost, duplicated or late. It is dropped if there is neither a
   * link nor a datagram path to the node.
   */
  void send(int nodeId, PeerMessage message);

  /**
   * Hands a task to the disk. Tasks are carried out in order; {@link ReplicaInput.DiskDone} reports
   * each one that is done.
   */
  void disk(DiskTask task);

  /** Answers the {@link ReplicaInput.Submit} with this token. */
  void reply(long token, Response response);

  void publish(ClusterView view);

  void note(Event event);

  /**
   * The measurements of the network path to the node. Called only when a client wants to see them.
   */
  PathInfo path(int nodeId);
}
