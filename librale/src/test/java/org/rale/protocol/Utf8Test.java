package org.rale.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;

class Utf8Test {

  @Test
  void validationAgreesWithJdkDecoderOnRandomBytes() {
    Random random = new Random(3);
    int[] edges = {0, 0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc1, 0xc2, 0xe0, 0xed, 0xf0, 0xf4};
    for (int i = 0; i < 200_000; i++) {
      byte[] bytes = new byte[1 + random.nextInt(5)];
      for (int j = 0; j < bytes.length; j++) {
        bytes[j] = (byte) (random.nextBoolean() ? edges[random.nextInt(14)] : random.nextInt(256));
      }
      if ((Utf8.firstMalformed(bytes, 0, bytes.length) < 0) != jdkAccepts(bytes)) {
        throw new AssertionError(java.util.HexFormat.of().formatHex(bytes));
      }
    }
  }

  @Test
  void readsEveryCodePoint() {
    for (int codePoint = 0; codePoint <= Character.MAX_CODE_POINT; codePoint++) {
      if (codePoint < 0xd800 || codePoint > 0xdfff) {
        byte[] bytes = Character.toString(codePoint).getBytes(UTF_8);
        if (Utf8.codePoint(bytes, 0, bytes.length) != codePoint
            || Utf8.length(codePoint) != bytes.length) {
          throw new AssertionError("code point " + codePoint);
        }
      }
    }
  }

  @Test
  void invalidByteIsFoundAtAnyPositionInAsciiText() {
    for (char around : " a~".toCharArray()) {
      for (int place = 1; place < 20; place++) {
        for (int value = 0; value < 256; value++) {
          byte[] text = new byte[20];
          Arrays.fill(text, (byte) around);
          text[place] = (byte) value;
          boolean control = value < 0x20 && value != '\t';
          assertThat(Utf8.firstMalformed(text, 1, 20)).isEqualTo(value > 0x7f ? place : -1);
          assertThat(Utf8.firstNotJson(text, 1, 20))
              .isEqualTo(control || value > 0x7f ? place : -1);
          assertThat(Utf8.firstNotOneLine(text, 1, 20))
              .isEqualTo(control || value > 0x7e ? place : -1);
        }
      }
    }
  }

  @Test
  void exactEncodingRefusesOnlyLoneSurrogates() {
    for (String text : List.of("", "what?", "\u00e4\ufffd", "\ud83d\ude00")) {
      assertThat(Bytes.exactUtf8(text)).isEqualTo(Bytes.utf8(text));
    }
    assertThat(Bytes.exactUtf8("a\ud83d")).isNull();
    assertThat(Bytes.exactUtf8("\ude00\ud83d")).isNull();
  }

  @Test
  void textIsSentInBase64OnlyIfItsEscapesMakeItLonger() {
    // Each has 15 bytes, and so 20 in Base64.
    assertThat(shortField("aaaaaaaaa\u0001\u00e4aaa")).doesNotContain("base64");
    assertThat(shortField("aaaaaaaaa\u0001\u00e4aa\"")).contains("base64");
  }

  private static String shortField(String text) {
    return JsonLine.object().shortField("value", Bytes.utf8(text)).end();
  }

  @Test
  void escapesControlCharactersAndLoneSurrogates() {
    assertThat(Utf8.oneLine("plain é \ud83d\ude00")).isEqualTo("plain é \ud83d\ude00");
    assertThat(Utf8.oneLine("a\n\ud83d\ude00\ud83d\u0085"))
        .isEqualTo("a\\u000a\ud83d\ude00\\ud83d\\u0085");
  }

  private static boolean jdkAccepts(byte[] bytes) {
    try {
      return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)) != null;
    } catch (CharacterCodingException e) {
      return false;
    }
  }
}
