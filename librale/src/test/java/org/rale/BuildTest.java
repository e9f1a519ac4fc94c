package org.rale;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BuildTest {
  @ParameterizedTest
  @CsvSource({
    "0123abcd, $Format:%H$, 0123abcd",
    "0123abcdef+changed, $Format:%H$, 0123abcd+changed",
    "0123abcd, fedcba9876543210, 0123abcd",
    "'', fedcba9876543210, fedcba98",
    "${rale.commit}, $Format:%H$, unknown",
    "'would, split=STATUS', $Format:%H$, unknown"
  })
  void versionLineTakesCommitFromGitCloneOrSourceArchive(
      String clone, String archive, String shown) {
    Properties recorded = new Properties();
    recorded.setProperty("version", "1.2.3");
    recorded.setProperty("commit", clone);
    recorded.setProperty("archive.commit", archive);
    recorded.setProperty("released", "true");

    assertThat(Build.of(recorded).versionLine("raled"))
        .isEqualTo("raled 1.2.3 commit %s (Java %s)", shown, Runtime.version());
  }

  @ParameterizedTest
  @CsvSource({"false", "${rale.released}"})
  void versionLineMarksEveryOtherBuildAsUnreleased(String released) {
    Properties recorded = new Properties();
    recorded.setProperty("version", "1.2.3");
    recorded.setProperty("commit", "0123abcd");
    recorded.setProperty("released", released);

    assertThat(Build.of(recorded).versionLine("raled"))
        .isEqualTo("raled 1.2.3 commit 0123abcd unreleased (Java %s)", Runtime.version());
  }

  @Test
  void releaseTableInManualListsCurrentVersion() throws IOException {
    String version = Build.CURRENT.version();

    assertThat(Files.readString(Path.of("../docs/dev/FORMATS.md")))
        .contains("\n| " + version.substring(0, version.lastIndexOf('.')) + " |");
  }
}
