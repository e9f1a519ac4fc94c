package org.rale.wire;

import java.util.HashMap;
import java.util.Map;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.raft.Location;
import org.rale.raft.Membership;
import org.rale.wire.PeerMessage.Locations;

/** Encodes and decodes {@link Locations}. */
final class LocationsCodec {
  private LocationsCodec() {}

  static void write(ByteWriter out, Locations message) {
    write(out, message.configured());
    write(out, message.asked());
    write(out, message.reached());
  }

  private static void write(ByteWriter out, Map<Integer, Location> byId) {
    out.i32(byId.size());
    byId.forEach((id, location) -> write(out.i32(id), location));
  }

  static void write(ByteWriter out, Location location) {
    out.bytes(Bytes.utf8(location.host())).u16(location.ralePort()).u16(location.dstorePort());
  }

  static Locations read(ByteReader in) throws MalformedException {
    return new Locations(location(in), byId(in), byId(in));
  }

  private static Map<Integer, Location> byId(ByteReader in) throws MalformedException {
    Map<Integer, Location> byId = new HashMap<>();
    int before = 0;
    for (int left = in.count(Membership.MAX_MEMBERS); left > 0; left--) {
      int id = IdentityCodec.nodeId(in);
      if (id <= before) {
        throw new MalformedException("the location of node " + id + " after that of " + before);
      }
      before = id;
      byId.put(id, location(in));
    }
    return byId;
  }

  /** The host has the limit of a member's, because it may become one. */
  static Location location(ByteReader in) throws MalformedException {
    return new Location(in.text(EntryCodec.MAX_HOST_BYTES), in.u16(), in.u16());
  }
}
