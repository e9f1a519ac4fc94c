package org.rale.client.output;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class ExitCodeTest {
  private static final Pattern ROW = Pattern.compile("(?m)^\\| (\\d+) \\|");

  @Test
  void manualListsEveryExitCode() throws IOException, IllegalAccessException {
    List<String> codes = new ArrayList<>();
    for (Field constant : ExitCode.class.getFields()) {
      codes.add(Integer.toString(constant.getInt(null)));
    }
    String manual = Files.readString(Path.of("../../docs/store/RALECTRL.md"));

    assertThat(ROW.matcher(manual).results().map(row -> row.group(1)))
        .containsExactlyInAnyOrderElementsOf(codes);
  }
}
