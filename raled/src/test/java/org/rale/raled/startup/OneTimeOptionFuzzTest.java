package org.rale.raled.startup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A damaged cluster.start must never count as absent, or the option would replace the data again.
 */
final class OneTimeOptionFuzzTest {
  private static Path directory;

  @BeforeAll
  static void prepareFiles(@TempDir Path home) throws IOException {
    directory = home;
    Files.createFile(home.resolve("cluster.db"));
  }

  static Stream<byte[]> seeds() {
    return Stream.of(
            "version=1\n\n--force-new-cluster\n", "version=1\n7\n--restore /a\nb\n", "version=2\n")
        .map(text -> text.getBytes(UTF_8));
  }

  @MethodSource("seeds")
  @FuzzTest
  void file(byte[] input) throws IOException {
    Files.write(directory.resolve(OneTimeOption.FILE), input);
    OneTimeOption option;
    try {
      option = OneTimeOption.read(directory).orElseThrow();
    } catch (IOException e) {
      assertThat(e).hasMessageContaining("is damaged");
      return;
    }
    option.write(directory);
    assertThat(option.isRecordedIn(directory)).isTrue();
  }
}
