package org.rale.ralectrl.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StreamCopyTest {
  @TempDir Path directory;

  @Test
  void copyHasWhatWasReadBeforeAndAfterTheFirstItemUntilItIsDiscarded() throws IOException {
    byte[] input = {0, -1, 2, 3, 4};
    FileChannel file;
    try (StreamCopy copy = new StreamCopy(new ByteArrayInputStream(input), directory)) {
      assertThat(copy.read()).isZero();
      assertThat(copy.read()).isEqualTo(255);
      file = copy.accept();
      assertThat(copy.read(new byte[9], 4, 5)).isEqualTo(3);
      assertThat(copy.read()).isEqualTo(-1);
      assertThat(Channels.newInputStream(copy.accept().position(0)).readAllBytes())
          .isEqualTo(input);
    }
    assertThat(file.isOpen()).isFalse();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void twelveMegabytesMayPassWithoutAnItem() throws IOException {
    int limit = 12 << 20;
    byte[] bytes = new byte[limit + 1];
    try (StreamCopy copy = new StreamCopy(new ByteArrayInputStream(bytes), directory)) {
      assertThat(copy.read(bytes, 0, limit)).isEqualTo(limit);
      assertThatThrownBy(copy::read).isInstanceOf(StreamCopy.NoItem.class);
    }
  }
}
