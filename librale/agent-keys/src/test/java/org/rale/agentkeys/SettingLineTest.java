package org.rale.agentkeys;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SettingLineTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "a.b = on|on|true",
        "` A.B\ton\r`|on|true",
        "a.b=on# why|on|true",
        "a.b'x y'|x y|true",
        "a.b = 'x' # it's so|x|true",
        "a.b = 'it''s # \\'so\\' \\\\'|it's # 'so' \\|true",
        "a.b = ''|``|true",
        "a.b = x y|x|false",
        "a.b == 'x'|x|false",
        "a.b = x=y|x=y|false",
        "a.b = 'x|'x|false"
      })
  void readsALineAsPostgreSqlDoes(String line, String value, boolean wellFormed) {
    SettingLine setting = SettingLine.parse(line).orElseThrow();

    assertThat(setting.name()).isEqualTo("a.b");
    assertThat(setting.value()).isEqualTo(value);
    assertThat(setting.wellFormed()).isEqualTo(wellFormed);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " # a = b", "a", "a =", "a = # b", "a-b = c", "= b"})
  void lineWithoutNameOrValueAssignsNothing(String line) {
    assertThat(SettingLine.parse(line)).isEmpty();
  }

  @Test
  void formattedValueIsReadBackHoweverLongItIs() {
    String value = "\\'' \\n # %p ".repeat(20_000);

    assertThat(SettingLine.in(SettingLine.format("a", value) + "\n"))
        .map(SettingLine::value)
        .containsExactly(value);
  }

  @Test
  void onlyALineFeedEndsALine() {
    String file = new String("a = '/Åre/%f'\r\n# Å a = 1\nb = 2".getBytes(UTF_8), ISO_8859_1);

    assertThat(SettingLine.remove(file, "a")).isEqualTo(file.substring(file.indexOf('#')));
  }

  @Test
  void editsChooseWholeNamesInAnyCase() {
    assertThat(SettingLine.disable(" Port 1\nport.x = 2\nports = 3\n#port = 4\nport", "port"))
        .isEqualTo("# Port 1\nport.x = 2\nports = 3\n#port = 4\n#port");
  }
}
