package org.rale.ralectrl.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.bytes.Bytes.utf8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.client.output.Failure;
import org.rale.ralectrl.keys.ExportFile.Entry;
import org.rale.request.Limits;

/** What the members of an export mean, and which fault is named. */
final class ExportFormatTest {
  @TempDir Path directory;

  /** The directory for a copy is missing, since a plain file needs none. */
  private ExportFile open(String json) throws IOException, Failure {
    Path file = Files.writeString(directory.resolve("export"), json.replace('`', '"'));
    return ExportFile.open(file, directory.resolve("none"));
  }

  private List<Entry> read(String json) throws IOException, Failure {
    List<Entry> entries = new ArrayList<>();
    try (ExportFile file = open(json)) {
      file.read(entries::add);
    }
    return entries;
  }

  private List<Entry> readItem(int keyBytes, int valueBytes) throws IOException, Failure {
    return read(
        "{`items`:[{`key`:`%s`,`value`:`%s`}]}"
            .formatted("k".repeat(keyBytes), "v".repeat(valueBytes)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          `key`:`k`,`value`:`dg==`                               | dg== | false
          `value_base64`:`dg==`,`key_base64`:`aw==`              | v    | false
          `key`:`k`,`value`:`v`,`lease`:0                        | v    | false
          `key`:`k`,`value`:`v`,`lease`:null                     | v    | false
          `key`:`k`,`value`:`v`,`lease`:7                        | v    | true
          `key`:`k`,`later`:{`key`:`x`,`lease`:7},`value`:`v`    | v    | false
          """)
  void itemIsDecoded(String members, String value, boolean leased) throws Exception {
    assertThat(read("{`items`:[{" + members + "}]}"))
        .containsExactly(new Entry(utf8("k"), utf8(value), leased));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {`truncated`:true,`items`:[]}          | true
          {`items`:[],`truncated`:true}          | true
          {`items`:[],`truncated`:false}         | false
          {`items`:[],`other`:true}              | false
          {`items`:[],`x`:{`truncated`:true}}    | false
          """)
  void exportIsTruncatedOnlyIfItSaysSo(String json, boolean truncated) throws Exception {
    try (ExportFile file = open(json)) {
      file.read(_ -> {});
      assertThat(file.isTruncated()).isEqualTo(truncated);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          [{`items`:[]}]                                          | it is not a JSON object
          {`status`:`error`}                                      | it has no list
          {`items`:{}}                                            | it has no list
          {`other`:[{`key`:`k`,`value`:`v`}]}                     | it has no list
          {`items`:[],`items`:[]}                                 | Duplicate
          {`items`:[{`key`:`k`,`value`:`v`}                       | it is incomplete
          {`items`:[[]]}                                          | an item is not an object
          {`items`:[{`value`:`v`}]}                               | lacks its key or its value
          {`items`:[{`key`:`k`,`key_base64`:`aw==`,`value`:``}]}  | its key or its value twice
          """)
  void faultIsNamed(String json, String fault) {
    assertThatThrownBy(() -> read(json)).isInstanceOf(Failure.class).hasMessageContaining(fault);
  }

  @Test
  void keyAndValueMayBeAsLongAsTheStoreAllows() throws Exception {
    assertThat(readItem(Limits.MAX_KEY_BYTES, Limits.MAX_VALUE_BYTES)).hasSize(1);
    assertThatThrownBy(() -> readItem(Limits.MAX_KEY_BYTES + 1, 0))
        .hasMessageContaining("a key is too long");
    assertThatThrownBy(() -> readItem(1, Limits.MAX_VALUE_BYTES + 1))
        .hasMessageContaining("a value is too long");
  }

  @Test
  void pipeCanBeReadTwice() throws Exception {
    Path pipe = directory.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    String json = "{\"items\":[{\"key\":\"k\",\"value\":\"v\"}]}";
    Process writer =
        new ProcessBuilder("sh", "-c", "echo \"$1\" >\"$0\"", pipe.toString(), json).start();
    List<Entry> entries = new ArrayList<>();
    try (ExportFile file = ExportFile.open(pipe, directory)) {
      file.read(entries::add);
      file.read(entries::add);
    } finally {
      writer.destroy();
    }
    assertThat(entries).hasSize(2).containsOnly(new Entry(utf8("k"), utf8("v"), false));
  }
}
