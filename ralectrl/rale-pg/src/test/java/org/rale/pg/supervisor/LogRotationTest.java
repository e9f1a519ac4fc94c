package org.rale.pg.supervisor;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LogRotationTest {
  /** In these texts, a slash separates the results of two reads, and a dot ends a line. */
  @ParameterizedTest
  @CsvSource({"a./b//c.//late., a.bc.", "/late., ''", "torn, torn"})
  void lastReadWaitsOnlyForTheEndOfALine(String reads, String expected) throws Exception {
    Iterator<String> next = List.of(reads.replace('.', '\n').split("/")).iterator();
    ByteBuffer bytes = ByteBuffer.allocate(100);

    LogRotation.readToEnd(
        new ReadableByteChannel() {
          @Override
          public int read(ByteBuffer target) {
            String text = next.hasNext() ? next.next() : "";
            target.put(text.getBytes(US_ASCII));
            return text.isEmpty() ? -1 : text.length();
          }

          @Override
          public boolean isOpen() {
            return true;
          }

          @Override
          public void close() {}
        },
        bytes);

    assertThat(US_ASCII.decode(bytes.flip()).toString()).isEqualTo(expected.replace('.', '\n'));
  }
}
