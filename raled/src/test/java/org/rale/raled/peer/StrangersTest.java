package org.rale.raled.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.bytes.ByteWriter;
import org.rale.clusterdb.Founding;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Message;
import org.rale.raled.peer.udp.TransportCounters.Drop;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.security.TrustedHosts;
import org.rale.request.Request;
import org.rale.settings.IpNetwork;
import org.rale.wire.Datagram;
import org.rale.wire.Datagram.Stamps;
import org.rale.wire.DatagramCodec;
import org.rale.wire.Handshake;
import org.rale.wire.Handshake.Refusal;
import org.rale.wire.Handshake.Refused;
import org.rale.wire.Handshake.Welcome;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/** Callers at an address that is not trusted, at a node without TLS or a secret. */
class StrangersTest {
  private static final Identity EMPTY = new Identity(0, 1, 0x1234_5678_9abcL);
  private static final long CLUSTER = Founding.drawClusterId(EMPTY, new SplittableRandom(1));
  private static final Identity SELF = EMPTY.inCluster(CLUSTER);
  private static final Identity MEMBER = new Identity(CLUSTER, 2, 22);
  private static final Identity UNKNOWN = new Identity(CLUSTER, 3, 33);

  @TempDir Path directory;
  private final TrustedHosts hosts = new TrustedHosts(host -> false);
  private TestNode node;

  @BeforeEach
  void start() throws Exception {
    node = new TestNode(directory, SELF, new SecurityContext(SecuritySettings.OFF, hosts));
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private void startInCluster() {
    // Its recorded address leads to this node, which refuses the call.
    node.start(
        node.member(),
        new Member(2, "n2", "127.0.0.1", node.ralePort(), node.dstorePort(), 22, true));
  }

  private RawPeer connect() throws Exception {
    return new RawPeer(
        new Socket(
            InetAddress.getLoopbackAddress(),
            node.dstorePort(),
            InetAddress.getByName("127.0.0.2"),
            0));
  }

  private static Handshake greet(RawPeer peer, Identity as) throws Exception {
    return peer.greet(new Handshake.Hello(as, 9, 1, 1));
  }

  private Handshake call(Identity as) throws Exception {
    try (RawPeer peer = connect()) {
      return greet(peer, as);
    }
  }

  private void introduce(Identity caller, long knownIncarnation) throws Exception {
    try (RawPeer peer = connect()) {
      assertThat(greet(peer, caller)).isInstanceOf(Refused.class);
      peer.send(
          new PeerMessage.Members(0, 0, new Membership(List.of(node.member(1, knownIncarnation)))));
      peer.socket.shutdownOutput();
      peer.awaitEnd();
    }
  }

  private boolean isWelcome(Identity caller) {
    try {
      return call(caller) instanceof Welcome;
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void S_26_strangerGetsNeitherALinkNorAnIncarnation() throws Exception {
    startInCluster();
    for (Identity caller :
        List.of(
            UNKNOWN,
            new Identity(0, 3, 33),
            new Identity(CLUSTER, 2, 23),
            new Identity(CLUSTER, 1, 23),
            new Identity(5, 3, 33))) {
      assertThat(call(caller))
          .isInstanceOfSatisfying(
              Refused.class,
              refused ->
                  assertThat(refused.sender().incarnation()).isNotEqualTo(SELF.incarnation()));
    }
    assertThat(((Refused) call(UNKNOWN)).reason()).contains("trusted_networks = 127.0.0.2");
    assertThat(node.count(TestNode.Up.class)).isZero();
  }

  @Test
  void S_22_otherClusterStillLearnsThatTheNodeIsAFounder() throws Exception {
    startInCluster();
    Refused refused = (Refused) call(new Identity(5, 3, 33));
    assertThat(refused.refusal()).isEqualTo(Refusal.OTHER_CLUSTER);
    assertThat(Founding.isFounder(refused.sender())).isTrue();
    assertThat(Founding.isFounder(Founding.disguise(MEMBER))).isFalse();
  }

  @Test
  void S_26_memberAndTrustedHostGetALink() throws Exception {
    startInCluster();
    hosts.configure(IpNetwork.LIST.parse("127.0.0.2"));
    assertThat(call(UNKNOWN)).isInstanceOf(Welcome.class);
    hosts.configure(List.of());
    assertThat(call(UNKNOWN)).isInstanceOf(Refused.class);
    assertThat(call(MEMBER)).isInstanceOf(Welcome.class);
  }

  @Test
  void S_26_unknownNodeMustKnowThisNodesIncarnation() throws Exception {
    startInCluster();
    Identity guesser = new Identity(CLUSTER, 4, 44);
    introduce(guesser, ((Refused) call(guesser)).sender().incarnation());
    introduce(UNKNOWN, SELF.incarnation());
    TestNode.until("it is let in", () -> isWelcome(UNKNOWN));
    assertThat(call(guesser)).isInstanceOf(Refused.class);
  }

  @Test
  void S_26_nodeInNoClusterLinksToAnyoneButTakesNoRequests() throws Exception {
    node.start(TestNode.view(EMPTY));
    try (RawPeer peer = connect()) {
      assertThat(greet(peer, UNKNOWN)).isInstanceOf(Welcome.class);
      peer.send(new PeerMessage.Forward(1, 1, 0, 1_000, new Request.Remove(1)));
      peer.send(new PeerMessage.Raft(new Message.Heartbeat(1, 0, 0, 1)));
      assertThat(node.awaitMessage(message -> true)).isInstanceOf(PeerMessage.Raft.class);
    }
  }

  @Test
  void S_26_datagramOfAnUnknownNodeIsDropped() throws Exception {
    startInCluster();
    try (DatagramSocket socket = new DatagramSocket()) {
      for (Identity sender : List.of(UNKNOWN, MEMBER)) {
        ByteWriter out = new ByteWriter();
        DatagramCodec.encode(
            new Datagram(sender, 9, 1, 1, false, Stamps.NONE, new Message.Heartbeat(9, 0, 0, 1)),
            out);
        socket.send(
            new DatagramPacket(
                out.array(), out.size(), InetAddress.getLoopbackAddress(), node.ralePort()));
      }
    }
    assertThat(node.await(TestNode.Received.class).nodeId()).isEqualTo(MEMBER.nodeId());
    assertThat(node.transport.dropped(Drop.FOREIGN_DATAGRAM)).isPositive();
  }
}
