package org.rale.raled.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.bytes.ByteWriter;
import org.rale.raft.Member;
import org.rale.raft.Message;
import org.rale.raled.auth.Caller;
import org.rale.raled.peer.udp.TransportCounters.Drop;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.security.SharedSecret;
import org.rale.request.Response;
import org.rale.wire.Datagram;
import org.rale.wire.DatagramCodec;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/** Links and datagrams between two nodes, of which each has a shared secret or none. */
final class SecretLinksTest {
  private static final Identity ONE = new Identity(0xc1, 1, 11);
  private static final Identity TWO = new Identity(0xc1, 2, 12);
  private static final String SECRET = "a secret of the cluster";
  private static final String NEXT = "the next secret of the cluster";

  @TempDir private Path directory;
  private final List<AutoCloseable> open = new ArrayList<>();
  private final SecurityContext protectionOne = new SecurityContext(SecuritySettings.OFF);
  private final SecurityContext protectionTwo = new SecurityContext(SecuritySettings.OFF);
  private TestNode one;
  private TestNode two;
  private UdpRelay toTwo;
  private long round;

  private static SecuritySettings security(boolean allowPlain, String... secrets) {
    return new SecuritySettings(
        Optional.empty(), Stream.of(secrets).map(SharedSecret::new).toList(), false, allowPlain);
  }

  private void start(SecuritySettings ofOne, SecuritySettings ofTwo) throws Exception {
    protectionOne.configure(ofOne);
    protectionTwo.configure(ofTwo);
    one = new TestNode(directory, ONE, protectionOne);
    open.add(one);
    two = new TestNode(directory, TWO, protectionTwo);
    open.add(two);
    toTwo = new UdpRelay(two.ralePort(), false);
    open.add(toTwo);
    Member memberTwo = two.member(toTwo.port(), TWO.incarnation());
    one.start(one.member(), memberTwo);
    two.start(one.member(), memberTwo);
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable each : open) {
      each.close();
    }
  }

  private void awaitLinks() {
    one.await(TestNode.Up.class);
    two.await(TestNode.Up.class);
  }

  private void awaitDatagrams() {
    TestNode.until(
        "datagrams pass both ways",
        () -> {
          one.heartbeat(2, ++round);
          two.send(1, new PeerMessage.Raft(new Message.HeartbeatResponse(1, round, -1)));
          return one.path(2).datagrams() && two.path(1).datagrams();
        });
  }

  @Test
  void nodesWithTheSameSecretConnectAndDropReplayedOrUnencryptedDatagrams() throws Exception {
    start(security(false, SECRET), security(false, SECRET));
    awaitLinks();
    awaitDatagrams();
    assertThat(one.transport.unprotectedLinks()).isZero();
    assertThat(
            one.transport.dropped(Drop.STALE_DATAGRAM) + two.transport.dropped(Drop.STALE_DATAGRAM))
        .as("the very first one can't show that it is recent")
        .isPositive();
    byte[] datagram = toTwo.take();
    assertThat(datagram).startsWith(0x8e, 'R', 'D', 2);

    long replayed = two.transport.dropped(Drop.REPLAYED_DATAGRAM);
    toTwo.send(datagram);
    TestNode.until(
        "the replay is dropped", () -> two.transport.dropped(Drop.REPLAYED_DATAGRAM) > replayed);
    long foreign = two.transport.dropped(Drop.FOREIGN_DATAGRAM);
    ByteWriter forged = new ByteWriter();
    DatagramCodec.encode(
        new Datagram(
            ONE,
            one.transport.peers.process,
            2,
            Long.MAX_VALUE,
            true,
            Datagram.Stamps.NONE,
            new Message.Heartbeat(99, 0, 1, 1)),
        forged);
    toTwo.send(forged.toBytes().toByteArray());
    TestNode.until(
        "plain text is dropped", () -> two.transport.dropped(Drop.FOREIGN_DATAGRAM) > foreign);
  }

  @Test
  void datagramReplayedAfterReceiverRestartsIsDropped() throws Exception {
    start(security(false, SECRET), security(false, SECRET));
    awaitLinks();
    awaitDatagrams();
    byte[] old = toTwo.take();
    two.close();
    open.remove(two);
    TestNode successor = new TestNode(directory, TWO, protectionTwo);
    open.add(successor);
    Member member = successor.member();
    one.transport.publish(one.view(one.member(), member));
    successor.start(one.member(), member);
    successor.await(TestNode.Up.class);
    long foreign = successor.transport.dropped(Drop.FOREIGN_DATAGRAM);
    try (UdpRelay replayer = new UdpRelay(successor.ralePort(), false)) {
      replayer.send(old);
      TestNode.until(
          "it is dropped", () -> successor.transport.dropped(Drop.FOREIGN_DATAGRAM) > foreign);
    }
  }

  private void refused(SecuritySettings ofOne, SecuritySettings ofTwo, String reason)
      throws Exception {
    start(ofOne, ofTwo);
    assertThat(one.await(TestNode.RefusedLink.class).refused().reason()).contains(reason);
    assertThat(one.count(TestNode.Up.class)).isZero();
    assertThat(two.count(TestNode.Up.class)).isZero();
  }

  @Test
  void peerWithADifferentSharedSecretIsRefused() throws Exception {
    refused(security(false, SECRET), security(false, NEXT), "its shared_secret is not this node's");
  }

  @Test
  void peerWithoutTheSecretIsRefused() throws Exception {
    refused(SecuritySettings.OFF, security(false, SECRET), "links need the shared secret");
  }

  @Test
  void nodeWithSecretCannotLinkToNodeWithoutOne() throws Exception {
    refused(security(false, SECRET), SecuritySettings.OFF, "it has no shared_secret");
  }

  @Test
  void allowPlainLinksPeerWithoutSecretAndEncryptsOnceThePeerHasIt() throws Exception {
    start(security(true, SECRET), SecuritySettings.OFF);
    awaitLinks();
    awaitDatagrams();
    assertThat(one.transport.unprotectedLinks()).isPositive();
    assertThat(toTwo.take()).startsWith(0x8e, 'R', 'D', 1);

    protectionTwo.configure(security(true, SECRET));
    two.transport.securityChanged();
    TestNode.until("all links are sealed", () -> one.transport.unprotectedLinks() == 0);
    assertThat(one.count(TestNode.Down.class)).isZero();
    assertThat(two.count(TestNode.Down.class)).isZero();
  }

  @Test
  void rollingSecretChangeKeepsLinksUp() throws Exception {
    start(security(false, SECRET), security(false, SECRET));
    awaitLinks();
    protectionOne.configure(security(false, NEXT, SECRET));
    one.transport.securityChanged();
    TestNode.until(
        "the other one does not know it yet", () -> one.transport.formerSecretLinks() > 0);
    protectionTwo.configure(security(false, NEXT, SECRET));
    two.transport.securityChanged();
    TestNode.until(
        "all use the new one",
        () -> one.transport.formerSecretLinks() + two.transport.formerSecretLinks() == 0);
    protectionOne.configure(security(false, NEXT));
    one.transport.securityChanged();
    protectionTwo.configure(security(false, NEXT));
    two.transport.securityChanged();
    awaitDatagrams();
    assertThat(one.transport.unprotectedLinks()).isZero();
    assertThat(one.count(TestNode.Down.class)).isZero();
    assertThat(two.count(TestNode.Down.class)).isZero();
  }

  @Test
  void aFormerMemberLosesItsLinkAsSoonAsItsSecretIsRetired() throws Exception {
    start(security(false, SECRET), security(false, SECRET));
    awaitLinks();
    PeerTable peers = one.transport.peers;
    Peer former = peers.all().iterator().next();
    TestNode.until("node 2 has dialled", () -> former.accepted() != null);
    one.transport.publish(one.view(one.member()));

    protectionOne.configure(security(false, NEXT));
    one.transport.securityChanged();

    CompletableFuture<Boolean> open = new CompletableFuture<>();
    peers.loop.execute(
        () -> open.complete(former.links().stream().anyMatch(link -> link.channel.isOpen())));
    assertThat(open.get()).isFalse();
  }

  @Test
  void clientWithTheSecretIsAuthenticatedAsANode() throws Exception {
    start(security(false, SECRET), security(false, SECRET));
    assertThat(two.ping("127.0.0.1", protectionOne)).isEqualTo(new Response.Pong());
    assertThat(two.ping("127.0.0.1", new SecurityContext(SecuritySettings.OFF)))
        .isEqualTo(new Response.Pong());
    assertThat(two.callers).containsExactly(Caller.NODE, Caller.NOBODY);
    SecurityContext other = new SecurityContext(security(false, NEXT));
    assertThatThrownBy(() -> two.ping("127.0.0.1", other))
        .hasMessageContaining("its shared_secret is not this node's");
  }
}
