package org.rale.ralectrl.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.client.output.Failure;

class ExportFileTest {
  private static final String ITEM = "{'key':'k','value':'v'}";

  @TempDir Path directory;

  @Test
  void failureInTheMiddleOfTheFileIsNotTakenForBadContent() throws Exception {
    ExportFile file = open("{'items':[" + ITEM + " ".repeat(100_000) + "]}");
    ExportFile.Visitor closing =
        _ -> {
          try {
            file.close();
          } catch (IOException e) {
            throw new AssertionError(e);
          }
        };
    assertThatThrownBy(() -> file.read(closing))
        .isInstanceOf(Failure.class)
        .hasMessageStartingWith("could not read ")
        .hasMessageEndingWith("ClosedChannelException");
  }

  @Test
  void wrongCloseMarkerIsReportedWithItsOffset() throws Exception {
    try (ExportFile file = open("{'items':[}")) {
      assertThatThrownBy(() -> file.read(_ -> {}))
          .hasMessageEndingWith("Unexpected close marker '}': expected ']' (at byte 10)");
    }
  }

  @Test
  void deepUnknownMemberIsSkipped() throws Exception {
    List<ExportFile.Entry> entries = new ArrayList<>();
    try (ExportFile file =
        open("{'x':" + "[".repeat(999) + "]".repeat(999) + ",'items':[" + ITEM + "]}")) {
      file.read(entries::add);
    }
    assertThat(entries).hasSize(1);
  }

  private ExportFile open(String json) throws IOException, Failure {
    return ExportFile.open(
        Files.writeString(directory.resolve("export"), json.replace('\'', '"')), directory);
  }
}
