package org.rale.ralectrl.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.client.output.Failure;
import org.rale.request.Limits;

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

  /** The directory for the copy is missing, so an attempt to copy would be another failure. */
  @ParameterizedTest
  @ValueSource(strings = {"\0", "y\n", " ", "{'log':1}\n", "{'items':[{'kind':1},"})
  void longStreamThatIsNoExportIsRefusedBeforeItIsCopied(String unit) {
    assertThatThrownBy(() -> ExportFile.copyOf("it", longer("", unit), directory.resolve("none")))
        .hasMessageStartingWith("could not import it: ");
  }

  @Test
  void copyEndsWhereTheItemsDo() {
    assertThatThrownBy(() -> ExportFile.copyOf("it", longer("{'items':[" + ITEM, " "), directory))
        .hasMessageEndingWith("more than 12 MB without an item");
  }

  @Test
  void streamOfTheLongestItemsIsCopiedWhole() throws Exception {
    String item = "{'key':'k','value':'" + "\\u0001".repeat(Limits.MAX_VALUE_BYTES) + "'}";
    String export = "{'items':[" + item + "," + item + "]}";
    List<ExportFile.Entry> entries = new ArrayList<>();
    try (ExportFile file = ExportFile.copyOf("it", stream(export), directory)) {
      file.read(entries::add);
    }
    assertThat(entries).hasSize(2);
    assertThatThrownBy(() -> ExportFile.copyOf("it", stream(export), directory.resolve("none")))
        .hasMessageStartingWith("could not copy it to a temporary file in ");
  }

  private static InputStream stream(String json) {
    return new ByteArrayInputStream(json.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
  }

  private static InputStream longer(String head, String unit) {
    return stream(head + unit.repeat((13 << 20) / unit.length()));
  }

  private ExportFile open(String json) throws IOException, Failure {
    return ExportFile.open(
        Files.writeString(directory.resolve("export"), json.replace('\'', '"')), directory);
  }
}
