package org.rale.ralectrl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** PUT and GET preserve the bytes of a value. */
class ValuesTest {
  private static final String STORED =
      "{\"status\":\"ok\",\"key\":\"k\",\"revision\":1,\"created_revision\":1,\"version\":1}";

  @Test
  void putSendsBinaryStandardInputUnchanged() throws IOException {
    byte[] all = new byte[256];
    for (int value = 0; value < all.length; value++) {
      all[value] = (byte) value;
    }
    assertThat(put(all)).isEqualTo(all);
  }

  @Test
  void theNewlineOfStandardInputIsPartOfTheValue() throws IOException {
    byte[] line = "one\r\ntwo\n".getBytes(StandardCharsets.UTF_8);
    assertThat(put(line)).isEqualTo(line);
  }

  @Test
  void emptyStandardInputIsAnEmptyValue() throws IOException {
    assertThat(put(new byte[0])).isEmpty();
  }

  @Test
  void aValueOfTheGreatestSizeIsSent() throws IOException {
    byte[] text = "v".repeat(3 << 19).getBytes(StandardCharsets.US_ASCII);
    assertThat(put(text)).hasSize(3 << 19);
  }

  @Test
  void valueAboveTheMaximumSizeIsRefusedBeforeSending() throws IOException {
    try (FakeServer server = FakeServer.tcp(FakeServer.replying(STORED))) {
      new Program()
          .reading(new byte[(3 << 19) + 1])
          .run("-s", server.address(), "PUT", "k", "-")
          .failed(
              1,
              "ralectrl: error: the value has more than 1572864 bytes\nralectrl: hint: This"
                  + " is the highest limit that max_value_size can set.\n");
      assertThat(server.requests()).isEmpty();
    }
  }

  @Test
  void aKeyThatIsTooLongIsWrongUsage() {
    new Program()
        .run("GET", "é".repeat(513))
        .failed(
            2,
            """
            ralectrl: error: the key is too long
            ralectrl: detail: It is 1026 bytes long in UTF-8; the limit is 1024.
            ralectrl: hint: Use a shorter key.
            """);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "v", "v\n", "a\0b", "\u20ac"})
  void getPrintsTheValueAndANewline(String value) throws IOException {
    byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
    assertThat(get(bytes)).isEqualTo((value + "\n").getBytes(StandardCharsets.UTF_8));
    assertThat(get(bytes, "--no-newline")).isEqualTo(bytes);
  }

  @Test
  void getPrintsBinaryValuesUnchanged() throws IOException {
    byte[] bytes = {(byte) 0xff, 0, (byte) 0xc3, '\n'};
    assertThat(get(bytes, "-n")).isEqualTo(bytes);
    assertThat(get(bytes)).startsWith(bytes).hasSize(5).endsWith('\n');
  }

  /** Returns the value that the server receives for this standard input. */
  private static byte[] put(byte[] value) throws IOException {
    try (FakeServer server = FakeServer.tcp(FakeServer.replying(STORED))) {
      new Program().reading(value).run("-s", server.address(), "PUT", "k", "-").printed("OK\n");
      List<String> requests = server.requests();
      JsonNode request = new ObjectMapper().readTree(requests.get(requests.size() - 1));
      return request.has("value_base64")
          ? Base64.getDecoder().decode(request.get("value_base64").stringValue())
          : request.get("value").stringValue().getBytes(StandardCharsets.UTF_8);
    }
  }

  private static byte[] get(byte[] value, String... options) throws IOException {
    String reply =
        "{\"status\":\"ok\",\"key\":\"k\",\"value_base64\":\"%s\",\"revision\":1,\"created_revision\":1,\"version\":1}"
            .formatted(Base64.getEncoder().encodeToString(value));
    try (FakeServer server = FakeServer.tcp(FakeServer.replying(reply))) {
      String[] arguments = new String[options.length + 4];
      System.arraycopy(new String[] {"-s", server.address(), "GET", "k"}, 0, arguments, 0, 4);
      System.arraycopy(options, 0, arguments, 4, options.length);
      Program.Run run = new Program().run(arguments);
      assertThat(run.err()).isEmpty();
      assertThat(run.exit()).isZero();
      return run.bytes().toByteArray();
    }
  }
}
