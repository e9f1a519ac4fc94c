package org.rale.raled.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.raled.security.seal.DatagramSealer;
import org.rale.raled.security.seal.SealedDatagrams;
import org.rale.raled.security.seal.SealedHandler;
import org.rale.raled.security.seal.Secrets;
import org.rale.wire.Identity;

/** Which of a peer's sealed datagrams can be opened. */
final class DatagramKeysTest {
  private static final Secrets SECRETS = Secrets.of(List.of("a secret of the cluster"));

  private final DatagramKeys keys = new DatagramKeys();
  private final List<Link> standing = new ArrayList<>();

  /** Makes a link, and returns what the peer seals with if it uses that one. */
  private DatagramSealer link(boolean stays) {
    EmbeddedChannel own = new EmbeddedChannel(SealedHandler.dialling(SECRETS, () -> Bytes.EMPTY));
    EmbeddedChannel other =
        new EmbeddedChannel(SealedHandler.accepting(SECRETS, Bytes.EMPTY, Runnable::run));
    boolean said = true;
    while (said) {
      said = pass(own, other) | pass(other, own);
    }
    Link link = new Link(own, new Identity(1, 2, 3), 4, 5, 5, true, 0, new LastContact(() -> 0));
    if (stays) {
      standing.add(link);
    }
    keys.accept(link, standing);
    return other.attr(SealedHandler.SESSION).get().datagramsOut();
  }

  private static long idOf(DatagramSealer sealer) {
    return SealedDatagrams.id(sealer.seal(new byte[1], 1));
  }

  private static boolean pass(EmbeddedChannel from, EmbeddedChannel to) {
    ByteBuf bytes = from.readOutbound();
    if (bytes != null) {
      to.writeInbound(bytes);
    }
    return bytes != null;
  }

  @Test
  void keysOfAnOpenLinkAreNeverEvicted() {
    DatagramSealer used = link(true);
    DatagramSealer gone = link(false);
    for (int i = 0; i < 10; i++) {
      link(false);
    }
    assertThat(keys.opener(idOf(used))).isNotNull();
    assertThat(keys.opener(idOf(gone))).isNull();
  }

  @Test
  void keysSurviveRemovalOfTheSecretButNotItsReplacement() {
    DatagramSealer used = link(true);
    keys.keepOnly(Secrets.of(List.of()));
    assertThat(keys.opener(idOf(used))).isNotNull();
    keys.keepOnly(Secrets.of(List.of("another secret of it")));
    assertThat(keys.opener(idOf(used))).isNull();
  }
}
