package org.rale.wire;

import java.util.List;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.wire.Handshake.Hello;
import org.rale.wire.Handshake.Refusal;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.Handshake.Welcome;

/**
 * Encodes and decodes handshakes: a preamble, then one frame.
 *
 * <pre>
 * preamble  8E 52 41 4C 45 (0x8E "RALE"), u8 version, u8 oldest version that the sender speaks
 * hello     kind 1: identity, u64 process, u32 target, u8 priority
 * welcome   kind 2: identity, u64 process, u8 priority
 * refused   kind 3: identity, u8 refusal, text
 * </pre>
 *
 * <p>No ASCII or UTF-8 text begins with 0x8E, so a client's request is never mistaken for a link.
 * The preamble, the layout of a frame and {@code refused} never change, so two nodes without a
 * common version can still tell each other why they can't talk.
 */
public final class HandshakeCodec {
  /** The newest protocol version that this program speaks. */
  public static final int VERSION = 12;

  /** The first version of the nodes that know the reserve, and with it table format 6. */
  public static final int RESERVE_VERSION = 12;

  /** The oldest protocol version that this program speaks: that of the previous release. */
  public static final int OLDEST_VERSION = 11;

  private static final Bytes MAGIC = Bytes.wrap(new byte[] {(byte) 0x8e, 'R', 'A', 'L', 'E'});
  private static final int PREAMBLE_BYTES = MAGIC.length() + 2;

  /** The maximum length of the payload, which is that of a refusal with its reason. */
  private static final int MAX_PAYLOAD_BYTES = 20 + 1 + 4 + WireText.MAX_BYTES;

  private static final int HELLO = 1;
  private static final int WELCOME = 2;
  private static final int REFUSED = 3;

  private static final int MAX_PRIORITY = 100;

  private static final List<Refusal> REFUSALS =
      List.of(
          Refusal.WRONG_NODE,
          Refusal.OTHER_CLUSTER,
          Refusal.SAME_ID,
          Refusal.OTHER_INCARNATION,
          Refusal.VERSION,
          Refusal.OVERLOADED);

  private HandshakeCodec() {}

  /**
   * Returns whether a connection that begins with this byte is a link. If not, it is a client's.
   */
  public static boolean beginsLink(byte first) {
    return first == MAGIC.at(0);
  }

  public static void encode(Handshake handshake, ByteWriter out) {
    out.raw(MAGIC).u8(VERSION).u8(OLDEST_VERSION);
    int start = out.size();
    switch (handshake) {
      case Hello(Identity sender, long process, int target, int priority, _) -> {
        IdentityCodec.write(Frame.begin(out, HELLO), sender);
        out.i64(process).i32(target).u8(priority);
      }
      case Welcome(Identity sender, long process, int priority, _) -> {
        IdentityCodec.write(Frame.begin(out, WELCOME), sender);
        out.i64(process).u8(priority);
      }
      case Refused(Identity sender, Refusal refusal, String reason) -> {
        IdentityCodec.write(Frame.begin(out, REFUSED), sender);
        WireText.write(out.u8(code(refusal)), reason);
      }
    }
    Frame.end(out, start, MAX_PAYLOAD_BYTES);
  }

  /**
   * Returns how many bytes the handshake at the offset needs, as far as that is known yet. If fewer
   * are available, wait for more and ask again. If as many are available, pass them to {@link
   * #decode}.
   *
   * @throws MalformedException if this is no handshake
   * @throws VersionException if the peer speaks no version that this program speaks
   */
  public static int wanted(byte[] array, int offset, int available)
      throws MalformedException, VersionException {
    for (int i = 0; i < Math.min(available, MAGIC.length()); i++) {
      if (array[offset + i] != MAGIC.at(i)) {
        throw new MalformedException("a link that begins with other bytes than RALE's");
      }
    }
    int header = PREAMBLE_BYTES + Frame.HEADER_BYTES;
    if (available < header) {
      return header;
    }
    checkVersion(array, offset);
    return PREAMBLE_BYTES
        + Frame.wanted(
            array, offset + PREAMBLE_BYTES, available - PREAMBLE_BYTES, MAX_PAYLOAD_BYTES);
  }

  /** Decodes a complete handshake, whose length is the one that {@link #wanted} returned. */
  public static Handshake decode(byte[] array, int offset, int length)
      throws MalformedException, VersionException {
    if (wanted(array, offset, length) != length) {
      throw new MalformedException("a handshake of " + length + " bytes");
    }
    int frame = offset + PREAMBLE_BYTES;
    ByteReader in = Frame.payload(array, frame, length - PREAMBLE_BYTES);
    int kind = Frame.kind(array, frame);
    Handshake handshake =
        switch (kind) {
          case HELLO ->
              new Hello(
                  IdentityCodec.read(in),
                  IdentityCodec.process(in),
                  IdentityCodec.nodeId(in),
                  priority(in),
                  commonVersion(array, offset));
          case WELCOME ->
              new Welcome(
                  IdentityCodec.read(in),
                  IdentityCodec.process(in),
                  priority(in),
                  commonVersion(array, offset));
          case REFUSED -> new Refused(IdentityCodec.read(in), refusal(in), WireText.read(in));
          default -> throw new MalformedException("a handshake of unknown kind " + kind);
        };
    in.finish();
    return handshake;
  }

  /** Returns the newest version that both sides speak, given a complete handshake. */
  private static int commonVersion(byte[] array, int offset) {
    return Math.min(VERSION, array[offset + MAGIC.length()] & 0xff);
  }

  private static void checkVersion(byte[] array, int offset) throws VersionException {
    int version = array[offset + MAGIC.length()] & 0xff;
    int oldest = array[offset + MAGIC.length() + 1] & 0xff;
    boolean refused = Frame.kind(array, offset + PREAMBLE_BYTES) == REFUSED;
    if (!refused && (oldest > VERSION || version < OLDEST_VERSION)) {
      throw new VersionException(
          "one node speaks the protocol in versions "
              + oldest
              + " to "
              + version
              + ", the other in "
              + OLDEST_VERSION
              + " to "
              + VERSION
              + ": upgrade the older node");
    }
  }

  private static int priority(ByteReader in) throws MalformedException {
    int priority = in.u8();
    if (priority < 1 || priority > MAX_PRIORITY) {
      throw new MalformedException("a node priority of " + priority);
    }
    return priority;
  }

  static int code(Refusal refusal) {
    return REFUSALS.indexOf(refusal);
  }

  /**
   * An unknown code comes from a newer version and is returned as VERSION. The sentence that
   * follows gives the reason.
   */
  static Refusal refusal(ByteReader in) throws MalformedException {
    int code = in.u8();
    return code < REFUSALS.size() ? REFUSALS.get(code) : Refusal.VERSION;
  }
}
