package org.rale.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Denial;
import org.rale.raft.Entry;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Message;
import org.rale.raft.Payload;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response.Failed;
import org.rale.wire.Datagram.Stamps;
import org.rale.wire.PeerMessage.Raft;

/** The bytes of a released version never change, and nodes without a common version disconnect. */
class WireVersionTest {
  private static final Identity IDENTITY =
      new Identity(0x1122334455667788L, 3, 0x0102030405060708L);
  private static final long PROCESS = 0x5152535455565758L;
  private static final long DAY_MS = 86_400_000;
  private static final int VERSION_AT = 5;
  private static final int OLDEST_AT = 6;

  /** The checksums were computed by another program. */
  static Stream<Arguments> handshakes() {
    return Stream.of(
        arguments(
            new Handshake.Hello(IDENTITY, PROCESS, 7, 9),
            "8e52414c45 0c 0b 00000021 01 1122334455667788 00000003 0102030405060708 "
                + "5152535455565758 00000007 09 a9afb824"),
        arguments(
            new Handshake.Welcome(IDENTITY, PROCESS, 9),
            "8e52414c45 0c 0b 0000001d 02 1122334455667788 00000003 0102030405060708 "
                + "5152535455565758 09 b54f5f98"),
        arguments(
            new Handshake.Refused(IDENTITY, Handshake.Refusal.VERSION, "no"),
            "8e52414c45 0c 0b 0000001b 03 1122334455667788 00000003 0102030405060708 "
                + "04 00000002 6e6f c546c83a"));
  }

  @ParameterizedTest
  @MethodSource("handshakes")
  void handshakesMatchGoldenBytes(Handshake handshake, String bytes) {
    assertThat(HexFormat.of().formatHex(handshake(handshake))).isEqualTo(bytes.replace(" ", ""));
  }

  static Stream<Arguments> messages() {
    Request put =
        new Request.Change(new StoreCommand.Put(Origin.NONE, Bytes.utf8("k"), Bytes.utf8("v")));
    Entry entry = new Entry(5, 2, new Payload.Command(Bytes.utf8("c")));
    return Stream.of(
        arguments(
            new Raft(new Message.VoteResponse(5, Denial.LOG_BEHIND, 9)),
            "00000012 04 04 0000000000000005 03 0000000000000009 0838b949"),
        arguments(
            new Raft(new Message.AppendRequest(2, 3, 4, 1, 4, List.of(entry))),
            "00000044 04 07 0000000000000002 0000000000000003 0000000000000004 "
                + "0000000000000001 0000000000000004 00000001 01 0000000000000005 "
                + "0000000000000002 01 00000001 63 3bed8f61"),
        arguments(
            new PeerMessage.Forward(1, 7, 9, 250, put),
            "0000002e 0d 0000000000000001 0000000000000007 0000000000000009 000000fa 04 0000000d 01"
                + " 01 00 00000001 6b 00000001 76 30f5975a"),
        arguments(
            new PeerMessage.Forward(1, 1, 0, 250, new Request.Remove(2)),
            "00000021 0d 0000000000000001 "
                + "0000000000000001 0000000000000000 000000fa 08 00000002 76330838"),
        arguments(
            new PeerMessage.Forward(1, 1, 0, 250, new Request.Remove(2, 0x0102030405060708L)),
            "00000029 0d 0000000000000001 0000000000000001 0000000000000000 000000fa 0b 00000002"
                + " 0102030405060708 550f776d"),
        arguments(
            new PeerMessage.ForwardReply(1, Failed.of(ErrorCode.NO_LEADER, "none")),
            "0000001c 06 0000000000000001 0c 07 00000004 6e6f6e65 00 00 "
                + "0000000000000000 02e5ca50"),
        arguments(
            new PeerMessage.StateDigest(9, -1),
            "00000010 07 0000000000000009 ffffffffffffffff 2a9afcdf"),
        arguments(
            new PeerMessage.Capacities(List.of(new Capacity(3, 9, 64 << 20, 8 << 20, 3 << 20))),
            "00000028 0f 00000001 00000003 0000000000000009 0000000004000000 "
                + "0000000000800000 0000000000300000 c0283667"),
        arguments(
            new PeerMessage.Locations(
                new Location("a", 7400, 7401), Map.of(), Map.of(2, new Location("b", 1, 2))),
            "0000001e 10 00000001 61 1ce8 1ce9 00000000 00000 "
                + "001 00000002 00000001 62 0001 0002 91998dae"),
        arguments(
            new PeerMessage.Moves(
                7, true, List.of(new CompletedMove(2, 9, 5, new Location("b", 1, 2)))),
            "0000002a 11 0000000000000007 01 00000001 00000002 0000000000000009 0000000000000005"
                + " 00000001 62 0001 0002 952d3765"),
        arguments(
            new PeerMessage.Duplicate(9, new Location("b", 1, 2)),
            "00000011 12 0000000000000009 00000001 62 0001 0002 abf7e755"),
        arguments(new PeerMessage.Call(PeerMessage.Call.Purpose.ADD), "00000001 13 00 f949b7ec"),
        arguments(
            new PeerMessage.History(
                PeerMessage.History.Path.CALL,
                new PeerMessage.Moves(7, false, List.of()),
                new Location("a", 1, 2),
                new LogSummary(8, 3, new TreeMap<>(Map.of(4L, 2L))),
                List.of(new CompletedMove(2, 9, 5, new Location("b", 1, 2))),
                true,
                false),
            "00000061 14 00000002 0000000000000007 00 00000000 00000001 61 0001 0002"
                + " 0000000000000008 0000000000000003 00000001 0000000000000004 0000000000000002"
                + " 00000001 00000002 0000000000000009 0000000000000005 00000001 62 0001 0002 01 00"
                + " 3c3550b2"),
        arguments(new PeerMessage.KeepAlive(true), "00000001 08 01 9d14ae4f"),
        arguments(
            new PeerMessage.Parting(Handshake.Refusal.OTHER_INCARNATION, "no"),
            "00000007 09 03 00000002 6e6f 5bff3d25"),
        arguments(new PeerMessage.ForwardLost(1), "00000008 0a 0000000000000001 5d08e51f"),
        arguments(new Raft(new Message.Syncing(5)), "00000009 04 0e 0000000000000005 d0952ea2"),
        arguments(
            new Raft(new Message.Paused(5, 400)),
            "0000000d 04 0f 0000000000000005 00000190 1ad34bbc"),
        arguments(
            new PeerMessage.Leases(new LeaseMessage.Renewed(5, 3, List.of(9L))),
            "0000001d 0e 01 0000000000000005 0000000000000003 00000001 0000000000000009 dd5370aa"),
        arguments(
            new PeerMessage.Leases(
                new LeaseMessage.Report(5, 4, 7, 2, List.of(new LeaseMessage.Renewal(9, 4, 3, 1)))),
            "00000041 0e 05 0000000000000005 0000000000000004 0000000000000007 0000000000000002 "
                + "00000001 0000000000000009 0000000000000004 0000000000000003 00000001 a20aa518"),
        arguments(
            forward(new StoreCommand.Advance(Origin.NONE, 9)),
            "0000002c 0d 0000000000000001 0000000000000007 0000000000000009 000000fa 04 0000000b 05"
                + " 0b 00 0000000000000009 4779a00f"),
        arguments(
            forward(new StoreCommand.LeaseGrant(Origin.NONE, 2 * DAY_MS)),
            "0000002c 0d 0000000000000001 0000000000000007 0000000000000009 000000fa 04 0000000b 05"
                + " 05 00 000000000a4cb800 c76c1552"),
        arguments(
            new PeerMessage.Leases(
                new LeaseMessage.Report(
                    5, 4, 7, 2, List.of(new LeaseMessage.Renewal(9, 4, 3, 30 * DAY_MS)))),
            "00000041 0e 05 0000000000000005 0000000000000004 0000000000000007 0000000000000002 "
                + "00000001 0000000000000009 0000000000000004 0000000000000003 ffd87300 f76d0692"),
        arguments(
            new PeerMessage.Members(
                5, 2, new Membership(List.of(new Member(3, "n", "h", 7400, 7401, 9, true)))),
            "00000030 0b 0000000000000005 0000000000000002 01 00000001 00000003 00000001 6e "
                + "00000001 68 1ce8 1ce9 0000000000000009 01 fb8fef26"));
  }

  private static PeerMessage forward(StoreCommand command) {
    return new PeerMessage.Forward(1, 7, 9, 250, new Request.Change(command));
  }

  @Test
  void putAbove1MiBWithoutLeaseIsEncodedInFormat5WithLeaseIdZero() {
    Bytes value = Bytes.wrap(new byte[(1 << 20) + 1]);
    ByteWriter out = new ByteWriter();
    LinkCodec.encode(forward(new StoreCommand.Put(Origin.NONE, Bytes.utf8("k"), value)), out);
    String head =
        "00100036 0d 0000000000000001 0000000000000007 0000000000000009 000000fa 04 00100015 05"
            + " 01 00 00000001 6b 0000000000000000 00100001";
    assertThat(hex(out).substring(0, 116)).isEqualTo(head.replace(" ", ""));
  }

  @ParameterizedTest
  @MethodSource("messages")
  void framesMatchGoldenBytes(PeerMessage message, String bytes) {
    ByteWriter out = new ByteWriter();
    LinkCodec.encode(message, out);
    assertThat(hex(out)).isEqualTo(bytes.replace(" ", ""));
  }

  @Test
  void datagramMatchesGoldenBytes() {
    ByteWriter out = new ByteWriter();
    DatagramCodec.encode(
        new Datagram(
            IDENTITY,
            PROCESS,
            7,
            8,
            true,
            new Stamps(9, 10, 11),
            new Message.Heartbeat(5, 4, 3, 1)),
        out);
    String bytes =
        "8e5244 01 1122334455667788 00000003 0102030405060708 5152535455565758 00000007 "
            + "0000000000000008 01 0000000000000009 000000000000000a 0000000b "
            + "05 0000000000000005 0000000000000004 0000000000000003 "
            + "0000000000000001 90617e7f";
    assertThat(hex(out)).isEqualTo(bytes.replace(" ", ""));
  }

  @Test
  void newerNodeThatSupportsOurVersionIsAccepted() throws Exception {
    byte[] bytes = handshake(new Handshake.Hello(IDENTITY, PROCESS, 7, 9));
    bytes[VERSION_AT] = HandshakeCodec.VERSION + 1;
    assertThat(HandshakeCodec.decode(bytes, 0, bytes.length))
        .isEqualTo(new Handshake.Hello(IDENTITY, PROCESS, 7, 9));
  }

  @Test
  void handshakeOfRelease08IsAccepted() throws Exception {
    byte[] bytes =
        HexFormat.of()
            .parseHex(
                "8e52414c450b04000000210111223344556677880000000301020304050607085152535455565758"
                    + "0000000709a9afb824");
    assertThat(HandshakeCodec.decode(bytes, 0, bytes.length))
        .isEqualTo(new Handshake.Hello(IDENTITY, PROCESS, 7, 9, 11));
  }

  @Test
  void handshakeWithOnlyOlderVersionsFailsNamingBothRanges() {
    byte[] bytes = handshake(new Handshake.Hello(IDENTITY, PROCESS, 7, 9));
    bytes[VERSION_AT] = 10;
    bytes[OLDEST_AT] = 4;
    assertThatThrownBy(() -> HandshakeCodec.decode(bytes, 0, bytes.length))
        .isInstanceOf(VersionException.class)
        .hasMessageContaining("in versions 4 to 10, the other in 11 to 12");
  }

  @Test
  void handshakeWithOnlyNewerVersionsFailsWithUpgradeHint() {
    byte[] bytes = handshake(new Handshake.Hello(IDENTITY, PROCESS, 7, 9));
    bytes[VERSION_AT] = 14;
    bytes[OLDEST_AT] = 13;
    assertThatThrownBy(() -> HandshakeCodec.decode(bytes, 0, bytes.length))
        .isInstanceOf(VersionException.class)
        .hasMessage(
            "one node speaks the protocol in versions 13 to 14, the other in 11 to 12: upgrade the"
                + " older node");
    // Whatever length its Hello may have.
    bytes[7] = 0x7f;
    assertThatThrownBy(() -> HandshakeCodec.wanted(bytes, 0, 12))
        .isInstanceOf(VersionException.class);
  }

  @Test
  void refusalFromIncompatibleVersionIsStillDecoded() throws Exception {
    Handshake refused = new Handshake.Refused(IDENTITY, Handshake.Refusal.VERSION, "too old");
    byte[] bytes = handshake(refused);
    bytes[VERSION_AT] = 12;
    bytes[OLDEST_AT] = 11;
    assertThat(HandshakeCodec.decode(bytes, 0, bytes.length)).isEqualTo(refused);
  }

  @ParameterizedTest
  @ValueSource(bytes = {0, 2})
  void datagramOfAnotherVersionIsRejectedNamingBothVersions(byte version) {
    ByteWriter out = new ByteWriter();
    DatagramCodec.encode(
        new Datagram(IDENTITY, PROCESS, 7, 8, false, Stamps.NONE, new Message.TimeoutNow(5)), out);
    byte[] bytes = out.toBytes().slice(0, out.size() - 4).toByteArray();
    bytes[3] = version;
    ByteWriter other = new ByteWriter().raw(bytes, 0, bytes.length);
    other.i32(Frame.checksum(bytes, 0, bytes.length));
    assertThatThrownBy(() -> DatagramCodec.decode(other.array(), 0, other.size()))
        .isInstanceOf(MalformedException.class)
        .hasMessage("a datagram of version %d, this program reads version 1", version);
  }

  @Test
  void onlyNonTextMagicByteStartsPeerLink() {
    for (int first = 0; first < 256; first++) {
      boolean begins = HandshakeCodec.beginsLink((byte) first);
      assertThat(begins).isEqualTo(first == 0x8e);
    }
  }

  private static byte[] handshake(Handshake handshake) {
    ByteWriter out = new ByteWriter();
    HandshakeCodec.encode(handshake, out);
    return out.toBytes().toByteArray();
  }

  private static String hex(ByteWriter out) {
    return HexFormat.of().formatHex(out.array(), 0, out.size());
  }
}
