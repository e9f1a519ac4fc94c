package org.rale.raled;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The files that each release has written. The README beside the archives describes the scenes. */
public final class Frozen {
  static final Path ARCHIVES = Path.of("../librale/src/test/resources/frozen");
  private static final Pattern RELEASE =
      Pattern.compile("(?m)^\\| 0\\.(\\d+) \\| [0-9a-f]{7,} \\|");

  private Frozen() {}

  /** Returns the minor numbers of the releases. A new one fails the tests until it is frozen. */
  public static Stream<Integer> releases() throws IOException {
    return RELEASE
        .matcher(Files.readString(Path.of("../docs/dev/FORMATS.md")))
        .results()
        .map(row -> Integer.valueOf(row.group(1)));
  }

  static Path archive(int release) {
    return ARCHIVES.resolve("0." + release + ".tar.gz");
  }

  public static void unpack(int release, String scene, Path into) throws Exception {
    Process tar =
        new ProcessBuilder(
                "tar",
                "-xzof",
                "" + archive(release),
                "-C" + into,
                "--strip-components=2",
                "./" + scene)
            .redirectErrorStream(true)
            .start();
    assertThat(tar.getInputStream()).asString(UTF_8).isEmpty();
    assertThat(tar.waitFor()).isZero();
  }
}
