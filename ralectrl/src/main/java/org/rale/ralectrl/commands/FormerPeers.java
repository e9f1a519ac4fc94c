package org.rale.ralectrl.commands;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.ralectrl.setup.NodeFile;

/** Notices that a cluster still counts a machine without data as its member. */
final class FormerPeers {
  /** Members dial a missing member at least once a second. */
  private static final Duration WAIT = Duration.ofSeconds(3);

  private FormerPeers() {}

  /**
   * Waits for a call at the node's address. Without raled, any connection counts: the certificates
   * that would prove a member may be lost, and only a hint depends on the answer.
   */
  static boolean areCalling(NodeSetup setup) throws Failure {
    if (setup.running().isEmpty()) {
      return getsConnection(setup.configured());
    }
    Deadline deadline = Deadline.in(WAIT);
    while (!setup.status().containsKey("called_by")) {
      if (deadline.isOver()) {
        return false;
      }
      LocalNode.pause();
    }
    return true;
  }

  private static boolean getsConnection(NodeFile node) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(new InetSocketAddress(node.listenAddress(), node.dstorePort()));
      socket.setSoTimeout((int) WAIT.toMillis());
      socket.accept().close();
      return true;
    } catch (IOException _) {
      // Nobody has called, or the machine no longer has that address.
      return false;
    }
  }
}
