package org.rale.raled.security.seal;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/** Pins the keys that release 0.9 derives. A node that derived others could not link to it. */
final class SealKeysTest {
  private static final byte[] TEXT = bytes("text");
  private static final byte[] AGREED =
      SealHandshake.agreed(
          bytes("greeting"), bytes("answer"), bytes("binding"), bytes("shared"), bytes("secret"));

  private static byte[] bytes(String text) {
    return text.getBytes(US_ASCII);
  }

  private static String hex(byte[] bytes) {
    return HexFormat.of().formatHex(bytes);
  }

  private static SealKeys session(boolean dialled) {
    return new SealKeys(AGREED, bytes("secret"), dialled, /* bound= */ false);
  }

  private static String frame(boolean dialled) {
    byte[] frame = new byte[TEXT.length + Frames.EXTRA_BYTES];
    new Frames(session(dialled)).seal(TEXT, 0, TEXT.length, frame);
    return hex(frame);
  }

  private static String datagram(boolean dialled) {
    return hex(session(dialled).datagramsOut().seal(TEXT, TEXT.length));
  }

  @Test
  void masterKeyIsThatOfRelease09() {
    assertThat(hex(AGREED))
        .isEqualTo("5f39e8602679064156eda5786c9b759a80cbba67b4f7952d53bba1d4afb644a6");
  }

  @Test
  void proofsAreThoseOfRelease09() {
    assertThat(hex(SealKeys.proofOfDialling(AGREED)))
        .isEqualTo("2d9063d6e0a3070f6bb7c68493e6a9edecc981a9e8c0ceb4d81614b24d89e5b4");
    assertThat(hex(SealKeys.proofOfAccepting(AGREED, /* bound= */ false)))
        .isEqualTo("dd2074804e0299e0a9fb28d7642728df92a52f7262e96ca0df060628d5ce4708");
    assertThat(hex(SealKeys.proofOfAccepting(AGREED, /* bound= */ true)))
        .isEqualTo("cfefbe0ba339270ef59295b9ee863f4fc07e9442f6603626c4086e4c009daffc");
  }

  @Test
  void framesAreThoseOfRelease09() {
    assertThat(frame(/* dialled= */ true))
        .isEqualTo("00047dae237cd509f1381dd3ee8bebf99633a8a9db2b");
    assertThat(frame(/* dialled= */ false))
        .isEqualTo("0004534bb09abb35f8e6793835d6331b04b1d500dfb4");
  }

  @Test
  void datagramsAreThoseOfRelease09() {
    assertThat(datagram(/* dialled= */ true))
        .isEqualTo(
            "8e524402af1218ec603da208000000000000000166cafb83bc7e2fb749db9c6c39751ad888b2127f");
    assertThat(datagram(/* dialled= */ false))
        .isEqualTo(
            "8e5244024055df7454cffdc30000000000000001f1e7a94540cdfa86d118b83de03ac148894c8a47");
  }
}
