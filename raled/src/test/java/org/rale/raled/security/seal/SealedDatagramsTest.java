package org.rale.raled.security.seal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;

/** Datagrams between two processes that have shaken hands. */
final class SealedDatagramsTest {
  private static final byte[] DATAGRAM = {1, 2, 3, 4, 5};
  private static final Secrets SECRETS = Secrets.of(List.of("a secret of the cluster"));

  private record Pair(SealKeys dialling, SealKeys accepting) {}

  private static Pair shakeHands() throws SealException {
    DialerHandshake dialling = new DialerHandshake(SECRETS, () -> Bytes.EMPTY);
    AcceptorHandshake accepting = new AcceptorHandshake(SECRETS, Bytes.EMPTY);
    SealHandshake.Step answer = accepting.take(dialling.begin());
    SealHandshake.Step proofs = dialling.take(answer.answer().toByteArray());
    SealHandshake.Step last = accepting.take(proofs.answer().toByteArray());
    return new Pair(dialling.take(last.answer().toByteArray()).session(), last.session());
  }

  @Test
  void onlyThePeerCanDecryptADatagram() throws SealException {
    Pair pair = shakeHands();
    byte[] sealed = pair.dialling().datagramsOut().seal(DATAGRAM, DATAGRAM.length);
    assertThat(sealed).hasSize(DATAGRAM.length + SealedDatagrams.EXTRA_BYTES);
    assertThat(SealedDatagrams.isSealed(sealed, sealed.length)).isTrue();
    DatagramOpener opener = pair.accepting().datagramsIn();
    assertThat(SealedDatagrams.id(sealed)).isEqualTo(opener.id());
    assertThat(opener.open(sealed, sealed.length)).isEqualTo(DATAGRAM);

    assertThat(pair.dialling().datagramsIn().open(sealed, sealed.length)).isNull();
    assertThat(shakeHands().accepting().datagramsIn().open(sealed, sealed.length)).isNull();
  }

  @Test
  void eachDatagramHasItsOwnNonceAndATamperedOneIsRejected() throws SealException {
    Pair pair = shakeHands();
    DatagramSealer sealer = pair.accepting().datagramsOut();
    DatagramOpener opener = pair.dialling().datagramsIn();
    byte[] first = sealer.seal(DATAGRAM, DATAGRAM.length);
    byte[] second = sealer.seal(DATAGRAM, DATAGRAM.length);
    assertThat(SealedDatagrams.number(second)).isEqualTo(SealedDatagrams.number(first) + 1);
    int head = SealedDatagrams.HEAD_BYTES;
    assertThat(Arrays.copyOfRange(second, head, head + DATAGRAM.length))
        .isNotEqualTo(Arrays.copyOfRange(first, head, head + DATAGRAM.length));
    for (int at = Integer.BYTES + Long.BYTES; at < first.length; at++) {
      byte[] changed = first.clone();
      changed[at] ^= 1;
      assertThat(opener.open(changed, changed.length)).as("byte %d", at).isNull();
    }
    assertThat(opener.open(first, first.length)).isEqualTo(DATAGRAM);
  }

  @Test
  void shortOrUnsealedDatagramIsNotRecognizedAsSealed() throws SealException {
    byte[] sealed = shakeHands().dialling().datagramsOut().seal(DATAGRAM, 1);
    assertThat(SealedDatagrams.isSealed(sealed, sealed.length)).isTrue();
    assertThat(SealedDatagrams.isSealed(sealed, sealed.length - 1)).isFalse();
    assertThat(SealedDatagrams.isSealed(new byte[0], 0)).isFalse();
    byte[] plain = Arrays.copyOf(sealed, sealed.length);
    plain[3] = 1;
    assertThat(SealedDatagrams.isSealed(plain, plain.length)).isFalse();
  }
}
