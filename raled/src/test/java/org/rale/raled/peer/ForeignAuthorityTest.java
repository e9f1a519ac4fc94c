package org.rale.raled.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.ssl.NotSslRecordException;
import java.net.InetAddress;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Test;
import org.rale.raft.Member;
import org.rale.replica.ClusterView;
import org.rale.wire.Identity;

/** Which failed handshakes point to a second cluster. {@link TlsLinksTest} has real ones. */
final class ForeignAuthorityTest {
  static final Identity FOUNDER = new Identity(0x1234567853ce32a1L, 1, 101);
  private static final ClusterView ALONE = TestNode.view(FOUNDER, member(1));
  private static final Throwable REJECTED =
      new SSLException("Received fatal alert: certificate_unknown");

  private long now;
  private final ForeignAuthority authority = new ForeignAuthority(() -> now);

  private static Member member(int id) {
    return new Member(id, "n" + id, "127.0.0." + id, 7400, 7401, 100 + id, true);
  }

  private boolean warnsOfCalls(ClusterView view, Throwable cause, int intervalMs) {
    for (int call = 0; call < 10; call++) {
      now += TimeUnit.MILLISECONDS.toNanos(intervalMs);
      authority.acceptFailed(view, InetAddress.getLoopbackAddress(), cause);
    }
    return authority.warning().isPresent();
  }

  @Test
  void S_22_singleNodeWarnsOnlyWhileCallersKeepRejectingItsCertificate() {
    assertThat(warnsOfCalls(ALONE, REJECTED, 1_000)).isTrue();
    now += TimeUnit.SECONDS.toNanos(11);
    assertThat(authority.warning()).isEmpty();
  }

  @Test
  void nonTlsCallsAndBriefOrInfrequentRejectionsCauseNoWarning() {
    assertThat(warnsOfCalls(ALONE, new NotSslRecordException(), 1_000)).isFalse();
    assertThat(warnsOfCalls(ALONE, REJECTED, 10)).isFalse();
    assertThat(warnsOfCalls(ALONE, REJECTED, 5_000)).isFalse();
  }

  @Test
  void nodeWithPeersDoesNotWarnOfRejectedHandshakes() {
    assertThat(warnsOfCalls(TestNode.view(FOUNDER, member(1), member(2)), REJECTED, 1_000))
        .isFalse();
  }
}
