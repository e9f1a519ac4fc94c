package org.rale.raled.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.StringReader;
import org.junit.jupiter.api.Test;
import org.rale.bytes.MalformedException;
import tools.jackson.core.JsonParser;

class JsonInputTest {
  @Test
  void valuesMayFollowEachOther() throws MalformedException {
    assertThat(JsonInput.values("{} [1] ignored", 2)).hasToString("[{}, [1]]");
    assertThat(JsonInput.object("{} {}")).isEmpty();
  }

  @Test
  void treeKeepsOrderAndPrecisionButNoTrailingZeros() {
    assertThat(
            JsonInput.object("{\"z\":2.0,\"a\":9007199254740993.0,\"/\":1e2147483648}")
                .orElseThrow())
        .hasToString("{\"z\":2,\"a\":9007199254740993,\"/\":1E+2147483648}");
  }

  @Test
  void numberOutOfRangeIsMalformed() {
    assertThatThrownBy(() -> JsonInput.values("[1e99999999999]", 1))
        .isInstanceOf(MalformedException.class);
  }

  @Test
  void failureOfTheReaderIsMalformed() {
    StringReader failing =
        new StringReader("[") {
          @Override
          public int read(char[] chars, int offset, int count) throws IOException {
            throw new IOException("internal detail");
          }
        };
    assertThatThrownBy(() -> JsonInput.values(failing, 1, JsonParser::skipChildren))
        .isInstanceOf(MalformedException.class)
        .hasMessage("malformed JSON");
  }
}
