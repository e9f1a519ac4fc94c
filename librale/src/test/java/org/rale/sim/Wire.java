package org.rale.sim;

import org.rale.bytes.ByteWriter;
import org.rale.bytes.MalformedException;
import org.rale.dstore.StoreCodec;
import org.rale.raft.Message;
import org.rale.raft.Payload;
import org.rale.request.Request;
import org.rale.wire.Datagram;
import org.rale.wire.DatagramCodec;
import org.rale.wire.HandshakeCodec;
import org.rale.wire.Identity;
import org.rale.wire.LinkCodec;
import org.rale.wire.PeerMessage;

/** Passes messages through the real encoders and decoders. */
final class Wire {
  private Wire() {}

  static Message asDatagram(Identity sender, int target, Message message) {
    ByteWriter bytes = new ByteWriter(DatagramCodec.MAX_BYTES);
    DatagramCodec.encode(
        new Datagram(sender, 1, target, 1, true, Datagram.Stamps.NONE, message), bytes);
    try {
      return DatagramCodec.decode(bytes.array(), 0, bytes.size()).message();
    } catch (MalformedException e) {
      throw new SimFailure("the datagram of " + message + " is not understood", e);
    }
  }

  /** A node of an older release refuses format 5, whatever message it comes in. */
  static void requireKnown(PeerMessage message, int version) {
    if (version < HandshakeCodec.FORMAT_5_SINCE && hasFormat5(message)) {
      throw new SimFailure("a node of version " + version + " is sent format 5");
    }
    if (version < HandshakeCodec.LOCATIONS_SINCE && message instanceof PeerMessage.Locations) {
      throw new SimFailure("a node of version " + version + " is sent " + message);
    }
  }

  private static boolean hasFormat5(PeerMessage message) {
    if (message instanceof PeerMessage.Forward forward) {
      return forward.request() instanceof Request.Change change
          && StoreCodec.formatOf(change.command()) >= StoreCodec.FORMAT_5;
    }
    Message raft = message instanceof PeerMessage.Raft each ? each.message() : null;
    if (raft instanceof Message.AppendRequest append) {
      return append.entries().stream()
          .anyMatch(
              entry ->
                  entry.payload() instanceof Payload.Command command
                      && command.bytes().at(0) >= StoreCodec.FORMAT_5);
    }
    return raft instanceof Message.SnapshotPiece piece && piece.data().at(0) >= StoreCodec.FORMAT_5;
  }

  static PeerMessage overLink(PeerMessage message) {
    ByteWriter bytes = new ByteWriter(256);
    LinkCodec.encode(message, bytes);
    try {
      return LinkCodec.decode(bytes.array(), 0, bytes.size());
    } catch (MalformedException e) {
      throw new SimFailure("the frame of " + message + " is not understood", e);
    }
  }
}
