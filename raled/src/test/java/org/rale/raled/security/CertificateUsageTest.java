package org.rale.raled.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.raled.peer.TestNode;
import org.rale.raled.security.CertificateUsage.Name;

final class CertificateUsageTest {
  private final CertificateUsage usage = new CertificateUsage();

  private static Name name(int number) {
    return new Name("CN=" + number, "CN=ca", Instant.EPOCH);
  }

  /** A certificate is in use if its time moves with the clock. */
  private boolean isInUse(Name name) {
    Instant before = Instant.now();
    TestNode.until("the clock moves", () -> Instant.now().isAfter(before));
    return usage.lastUsed().get(name).isAfter(before);
  }

  @Test
  void certificateIsInUseUntilItsLastConnectionCloses(@TempDir Path directory) throws Exception {
    TestCertificates files = TestCertificates.make(directory.resolve("ca"), "n1=127.0.0.1");
    SecurityContext node = new SecurityContext(files.unchecked("n1"));
    Channel first = TestHandshakes.accepted(node, files, "n1");
    Channel second = TestHandshakes.accepted(node, files, "n1");
    Name name =
        new Name(
            files.certificate("n1.crt").getSubjectX500Principal().getName(),
            files.certificate("ca.crt").getSubjectX500Principal().getName(),
            files.certificate("n1.crt").getNotAfter().toInstant());

    usage.connected(new EmbeddedChannel());
    usage.connected(first);
    usage.connected(second);
    assertThat(usage.lastUsed()).containsOnlyKeys(name);
    first.close().sync();
    assertThat(isInUse(name)).isTrue();

    Instant closing = Instant.now();
    second.close().sync();
    assertThat(isInUse(name)).isFalse();
    assertThat(usage.lastUsed().get(name)).isAfterOrEqualTo(closing);
  }

  @Test
  void leastRecentlyUsedOfMoreThanAThousandIsForgotten() {
    for (int number = 0; number < 1_000; number++) {
      usage.count(name(number), 1);
    }
    usage.count(name(0), -1);
    usage.count(name(1_000), 1);
    assertThat(usage.lastUsed()).hasSize(1_000).containsKey(name(0)).doesNotContainKey(name(1));
  }

  @Test
  void endOfAForgottenConnectionDoesNotHideTheNextOne() {
    usage.count(name(1), -1);
    usage.count(name(1), 1);
    assertThat(isInUse(name(1))).isTrue();
  }
}
