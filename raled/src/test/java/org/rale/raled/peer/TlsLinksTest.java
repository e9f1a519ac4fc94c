package org.rale.raled.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.raled.security.Layers;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.security.SharedSecret;
import org.rale.raled.security.TestCertificates;
import org.rale.raled.security.seal.SealedHandler;
import org.rale.wire.Identity;

/** Links between two nodes with different TLS settings. */
@Tag("slow")
class TlsLinksTest {
  private static final long CLUSTER = 7;

  @TempDir private Path directory;
  private TestCertificates certificates;

  @BeforeEach
  void certificates() {
    certificates = TestCertificates.make(directory.resolve("ca"), "n1=127.0.0.1", "n2=127.0.0.1");
  }

  private TestNode node(int id, SecuritySettings security) throws Exception {
    return new TestNode(directory, new Identity(CLUSTER, id, id), new SecurityContext(security));
  }

  private String refusal(SecuritySettings one, SecuritySettings other) throws Exception {
    try (TestNode first = node(1, one);
        TestNode second = node(2, other)) {
      first.start(first.member(), second.member());
      second.start(first.member(), second.member());
      return first.await(TestNode.RefusedLink.class, refused -> true).refused().reason();
    }
  }

  @Test
  void nodesWithCertificatesOfOneAuthorityAreLinked() throws Exception {
    try (TestNode first = node(1, certificates.security("n1"));
        TestNode second = node(2, certificates.security("n2"))) {
      first.start(first.member(), second.member());
      second.start(first.member(), second.member());
      first.await(TestNode.Up.class, up -> up.peer().nodeId() == 2);
      second.await(TestNode.Up.class, up -> up.peer().nodeId() == 1);
      assertThat(first.transport.unprotectedLinks()).isZero();
    }
  }

  @Test
  void aNodeWithoutTlsIsToldToTurnItOn() throws Exception {
    assertThat(refusal(SecuritySettings.OFF, certificates.security("n2")))
        .isEqualTo("links need TLS: set enable_tls = true in raled.conf of both nodes");
    assertThat(refusal(certificates.security("n1"), SecuritySettings.OFF))
        .isEqualTo("it does not accept TLS: set enable_tls = true there");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "127.0.0.1 | 20200101 | 20200301 | its certificate has expired",
        "127.0.0.1 | 20990101 | 20990301 | its certificate is not valid yet",
        "127.0.0.2 | 20200101 | 20990301 | its certificate is not for this address",
      })
  void dialerReportsWhyThePeersCertificateIsInvalid(
      String address, String from, String to, String reason) throws Exception {
    certificates.replace("n2", address, from, to);
    assertThat(refusal(certificates.security("n1"), certificates.unchecked("n2")))
        .startsWith(reason);
  }

  @Test
  void dialerWithCertificateForAnotherAddressIsRefused() throws Exception {
    certificates.replace("n1", "127.0.0.2", "20200101", "20990301");
    assertThat(refusal(certificates.unchecked("n1"), certificates.security("n2")))
        .isEqualTo(
            "the certificate of node 1 does not name 127.0.0.1: issue it a certificate for that"
                + " address");
  }

  @Test
  void nodeWithRejectedCertificatePointsToThePeersLog() throws Exception {
    certificates.replace("n1", "127.0.0.1", "20200101", "20200301");
    assertThat(refusal(certificates.unchecked("n1"), certificates.security("n2")))
        .startsWith("it refuses this side's certificate (")
        .endsWith("): its log says why");
  }

  @Test
  void certificateFromUnknownCaIsReported() throws Exception {
    TestCertificates others = TestCertificates.make(directory.resolve("other"), "n2=127.0.0.1");
    assertThat(refusal(certificates.security("n1"), others.security("n2")))
        .isEqualTo("its certificate was issued by a CA that is not in this node's tls_ca_file");
  }

  @Test
  void clientCertificateIsRefusedForLinks() throws Exception {
    certificates.user("anna");
    assertThat(refusal(certificates.unchecked("anna"), certificates.security("n2")))
        .isEqualTo(
            "its certificate, CN=anna, is a client's: a node needs one for server authentication");
    assertThat(refusal(certificates.security("n1"), certificates.unchecked("anna")))
        .isEqualTo(
            "it presented a client certificate: give the node one for server authentication");
  }

  @Test
  void rollingSwitchToTlsWithAllowPlainNeverReportsAPeerDown() throws Exception {
    SecurityContext one = new SecurityContext(SecuritySettings.OFF);
    SecurityContext two = new SecurityContext(SecuritySettings.OFF);
    try (TestNode first = new TestNode(directory, new Identity(CLUSTER, 1, 1), one);
        TestNode second = new TestNode(directory, new Identity(CLUSTER, 2, 2), two)) {
      first.start(first.member(), second.member());
      second.start(first.member(), second.member());
      first.await(TestNode.Up.class);
      second.await(TestNode.Up.class);
      change(first, one, certificates.security("n1", "allow_plain = true"));
      change(second, two, certificates.security("n2", "allow_plain = true"));
      TestNode.until(
          "the second node's link has TLS", () -> second.transport.unprotectedLinks() < 2);
      change(first, one, certificates.security("n1"));
      change(second, two, certificates.security("n2"));
      TestNode.until(
          "all links have TLS",
          () -> first.transport.unprotectedLinks() + second.transport.unprotectedLinks() == 0);
      assertThat(first.count(TestNode.Down.class) + second.count(TestNode.Down.class)).isZero();
    }
  }

  @Test
  void openLinkCountsAsUnprotectedOnceItsCaIsNoLongerTrusted() throws Exception {
    TestCertificates others = TestCertificates.make(directory.resolve("other"), "n1=127.0.0.1");
    SecurityContext one = new SecurityContext(certificates.security("n1"));
    try (TestNode first = new TestNode(directory, new Identity(CLUSTER, 1, 1), one);
        TestNode second = node(2, certificates.security("n2"))) {
      first.start(first.member(), second.member());
      second.start(first.member(), second.member());
      first.await(TestNode.Up.class);
      assertThat(first.transport.unprotectedLinks()).isZero();
      change(first, one, others.security("n1", "allow_plain = true"));
      assertThat(first.transport.unprotectedLinks()).isPositive();
    }
  }

  @Test
  void allowPlainLinksPeerWithoutTlsByTheSecretAlone() throws Exception {
    String secret = "a secret of the cluster";
    SecuritySettings onlySecret =
        new SecuritySettings(
            Optional.empty(), List.of(new SharedSecret(secret)), false, /* allowPlain= */ false);
    try (TestNode first =
            node(
                1, certificates.security("n1", "allow_plain = true", "shared_secret = " + secret));
        TestNode second = node(2, onlySecret)) {
      first.start(first.member(), second.member());
      second.start(first.member(), second.member());
      TestNode.until(
          "both directions are linked without TLS", () -> first.transport.unprotectedLinks() == 2);
      assertThat(second.transport.unprotectedLinks()).isZero();
    }
  }

  @Test
  void sharedSecretHandshakeOverTlsUsesChannelBinding() throws Exception {
    String secret = "shared_secret = a secret of the cluster";
    Layers layers = new Layers(new SecurityContext(certificates.security("n1", secret)));
    EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    try (TestNode second = node(2, certificates.security("n2", secret))) {
      second.start(second.member());
      Bootstrap first =
          new Bootstrap()
              .group(loop)
              .channel(NioSocketChannel.class)
              .handler(
                  new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                      layers.dial(channel.pipeline(), "127.0.0.1", second.dstorePort(), Set.of());
                    }
                  });
      Channel link = first.connect("127.0.0.1", second.dstorePort()).sync().channel();
      TestNode.until("the secret is proved", () -> layers.isSealed(link));
      assertThat(link.attr(SealedHandler.SESSION).get().isBound()).isTrue();
    } finally {
      loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).sync();
    }
  }

  private static void change(TestNode node, SecurityContext protection, SecuritySettings next) {
    assertThat(protection.configure(next)).isTrue();
    node.transport.securityChanged();
  }

  @Test
  void S_22_nodeRebootstrappedWithANewCaAndItsFormerPeerBothWarn() throws Exception {
    TestCertificates others = TestCertificates.make(directory.resolve("other"), "n1=127.0.0.1");
    try (TestNode rebuilt =
            new TestNode(
                directory,
                ForeignAuthorityTest.FOUNDER,
                new SecurityContext(others.security("n1")));
        TestNode old = node(2, certificates.security("n2"))) {
      rebuilt.start(rebuilt.member());
      old.start(rebuilt.member(), old.member());
      TestNode.until("the old node warns", () -> old.transport.clusterWarning().isPresent());
      TestNode.until("the founder warns", () -> rebuilt.transport.clusterWarning().isPresent());
    }
  }
}
