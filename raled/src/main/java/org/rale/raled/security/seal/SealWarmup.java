package org.rale.raled.security.seal;

import java.util.List;
import org.rale.bytes.Bytes;

/**
 * Runs sealed channels without a network, so that the JVM has loaded and compiled their code before
 * an event loop needs it. A first handshake takes a tenth of a second, which would delay the
 * heartbeats of a leader.
 */
public final class SealWarmup {
  private static final int HANDSHAKES = 20;

  /** The number of frames after which it uses the processor's instructions for AES. */
  private static final int FRAMES = 6_000;

  private static final int FRAME_BYTES = 100;

  private SealWarmup() {}

  /** Loads the code. Takes a tenth of a second, and must not be called on an event loop. */
  public static void shakeHands() {
    warmUp(1);
  }

  /** Has the code compiled. Takes up to a second, and must not be called on an event loop. */
  public static void run() {
    warmUp(HANDSHAKES);
  }

  private static void warmUp(int handshakes) {
    Secrets secrets = Secrets.of(List.of("the secret of the warm-up"));
    try {
      for (int i = 0; i < handshakes; i++) {
        DialerHandshake dialling = new DialerHandshake(secrets, () -> Bytes.EMPTY);
        AcceptorHandshake accepting = new AcceptorHandshake(secrets, Bytes.EMPTY);
        SealHandshake.Step answer = accepting.take(dialling.begin());
        SealHandshake.Step proofs = dialling.take(answer.answer().toByteArray());
        SealHandshake.Step last = accepting.take(proofs.answer().toByteArray());
        SealKeys from = dialling.take(last.answer().toByteArray()).session();
        SealKeys to = last.session();
        if (from == null || to == null) {
          throw new IllegalStateException("two sides with one secret have refused each other");
        }
        exchangeFrames(new Frames(from), new Frames(to));
      }
    } catch (SealException e) {
      throw new IllegalStateException("two sides with one secret have refused each other", e);
    }
  }

  private static void exchangeFrames(Frames from, Frames to) throws SealException {
    byte[] content = new byte[FRAME_BYTES];
    byte[] frame = new byte[FRAME_BYTES + Frames.EXTRA_BYTES];
    byte[] body = new byte[FRAME_BYTES + AesGcm.TAG_BYTES];
    for (int i = 0; i < FRAMES / HANDSHAKES; i++) {
      from.seal(content, 0, content.length, frame);
      System.arraycopy(frame, Frames.LENGTH_BYTES, body, 0, body.length);
      to.open(body, content.length, content);
    }
  }
}
