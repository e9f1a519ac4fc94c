package org.rale.raled.peer;

import org.rale.wire.DatagramCodec;
import org.rale.wire.PeerMessage;

/** Decides which messages travel as datagrams. */
final class MessageRouting {
  private MessageRouting() {}

  /**
   * Whether the message belongs to an election or is a heartbeat or its response. These are short
   * and worthless when late, so it is better to lose one than to queue it behind entries. All other
   * messages use links.
   */
  static boolean isElection(PeerMessage message) {
    return message instanceof PeerMessage.Raft raft && DatagramCodec.carries(raft.message());
  }
}
