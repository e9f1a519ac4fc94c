package org.rale.raled.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.bytes.Bytes;

@Tag("slow")
class ChannelBindingTest {
  private record Views(Bytes dialling, Bytes accepting) {}

  @TempDir private Path directory;
  private TestCertificates certificates;
  private long sessionBegan;

  @BeforeEach
  void certificates() {
    certificates =
        TestCertificates.make(
            directory.resolve("ca"), "n1=127.0.0.1", "n2=127.0.0.1", "n3=127.0.0.1");
  }

  private Tls tls(String name) throws IOException {
    return new SecurityContext(certificates.security(name)).tls().orElseThrow();
  }

  private Views connect(Tls from, Tls to, String version) {
    SslHandler client = (SslHandler) from.dialling(ByteBufAllocator.DEFAULT, "127.0.0.1", 1);
    client.engine().setEnabledProtocols(new String[] {version});
    EmbeddedChannel dialling = new EmbeddedChannel(client);
    EmbeddedChannel accepting =
        new EmbeddedChannel(new SslHandler(to.accepting(new EmbeddedChannel(), false).engine()));
    while (pass(dialling, accepting) || pass(accepting, dialling)) {
      // Each pass carries a buffer.
    }
    assertThat(client.handshakeFuture().isSuccess()).isTrue();
    sessionBegan = client.engine().getSession().getCreationTime();
    Views views = new Views(ChannelBinding.of(dialling), ChannelBinding.of(accepting));
    dialling.finishAndReleaseAll();
    accepting.finishAndReleaseAll();
    return views;
  }

  private static boolean pass(EmbeddedChannel from, EmbeddedChannel to) {
    Object bytes = from.readOutbound();
    if (bytes != null) {
      to.writeInbound(bytes);
    }
    return bytes != null;
  }

  @Test
  void bothEndsGetTheSameBindingEvenAfterResumption() throws IOException {
    Tls one = tls("n1");
    Tls two = tls("n2");
    Views first = connect(one, two, "TLSv1.3");
    assertThat(first.dialling().length()).isEqualTo(32);
    assertThat(first.accepting()).isEqualTo(first.dialling());
    long began = sessionBegan;
    assertThat(connect(one, two, "TLSv1.3")).isEqualTo(first);
    assertThat(sessionBegan).as("the session is resumed").isEqualTo(began);
  }

  @Test
  void bindingDependsOnBothCertificatesAndTheDirection() throws IOException {
    Tls one = tls("n1");
    Tls two = tls("n2");
    Tls three = tls("n3");
    assertThat(
            Stream.of(
                connect(one, two, "TLSv1.3"),
                connect(two, one, "TLSv1.3"),
                connect(one, three, "TLSv1.3"),
                connect(three, two, "TLSv1.3")))
        .doesNotHaveDuplicates();
  }

  @Test
  void sameCertificateAtBothEndsGivesEmptyBinding() throws IOException {
    assertThat(connect(tls("n1"), tls("n1"), "TLSv1.3"))
        .isEqualTo(new Views(Bytes.EMPTY, Bytes.EMPTY));
  }

  @Test
  void plainTextAndTls12GiveNoBinding() throws IOException {
    assertThat(ChannelBinding.of(new EmbeddedChannel())).isEqualTo(Bytes.EMPTY);
    assertThat(connect(tls("n1"), tls("n2"), "TLSv1.2"))
        .isEqualTo(new Views(Bytes.EMPTY, Bytes.EMPTY));
  }
}
