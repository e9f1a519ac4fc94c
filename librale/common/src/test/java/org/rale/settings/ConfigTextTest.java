package org.rale.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.settings.ConfigText.Line;

class ConfigTextTest {
  private final List<ConfigProblem> problems = new ArrayList<>();

  private List<Line> parse(String text) {
    return ConfigText.parse("t", text, problems);
  }

  private String value(String text) {
    List<Line> lines = parse("k = " + text);
    assertThat(problems).isEmpty();
    assertThat(lines).hasSize(1);
    return lines.get(0).value();
  }

  private static Line line(String key, String value, int number) {
    return new Line(key, value, new Place("t", number));
  }

  @Test
  void parsesSettingsAndSkipsCommentsAndBlankLines() {
    assertThat(parse("# c = 1\n\n  a=1\n\tb\t=\t2  \n   # d\nc =3"))
        .containsExactly(line("a", "1", 3), line("b", "2", 4), line("c", "3", 6));
    assertThat(problems).isEmpty();
  }

  @Test
  void acceptsCrlfAndByteOrderMark() {
    assertThat(parse("\uFEFFa = 1\r\nb = 2\r\n"))
        .containsExactly(line("a", "1", 1), line("b", "2", 2));
  }

  @Test
  void hashStartsCommentOnlyAfterWhitespace() {
    assertThat(value("v # c")).isEqualTo("v");
    assertThat(value("v#c")).isEqualTo("v#c");
    assertThat(value("# c")).isEmpty();
    assertThat(value("'v # c' # d")).isEqualTo("v # c");
  }

  @Test
  void quotesPreserveSpacesAndSupportEscapes() {
    assertThat(value("\"  v  \"")).isEqualTo("  v  ");
    assertThat(value("'a \"b\" c'")).isEqualTo("a \"b\" c");
    assertThat(value("\"a \\\"b\\\" \\\\ \\n\"")).isEqualTo("a \"b\" \\ \\n");
    assertThat(value("''")).isEmpty();
    assertThat(value("don't")).isEqualTo("don't");
    assertThat(value("a=b")).isEqualTo("a=b");
  }

  @Test
  void trailingBackslashJoinsTheNextLine() {
    assertThat(value("1:a, \\\n      2:b")).isEqualTo("1:a, 2:b");
    assertThat(value("\\\n  v")).isEqualTo("v");
    assertThat(value("a\\  \nb")).isEqualTo("ab");
    assertThat(value("'a \\\n  b'")).isEqualTo("a b");
    assertThat(value("a\\b")).isEqualTo("a\\b");
    assertThat(value("v \\")).isEqualTo("v");
  }

  @Test
  void trailingBackslashInCommentDoesNotJoinTheNextLine() {
    assertThat(parse("# c \\\na = 1 # d \\\nb = 2"))
        .containsExactly(line("a", "1", 2), line("b", "2", 3));
  }

  @Test
  void linesAreCountedAcrossContinuations() {
    assertThat(parse("a = 1 \\\n 2 \\\n 3\nb = 4"))
        .containsExactly(line("a", "1 2 3", 1), line("b", "4", 4));
  }

  @Test
  void reportsEverySyntaxErrorAndParsesRemainingLines() {
    assertThat(parse("nonsense\n= 1\na = 'x\nb = 'x' y\nc = 1\n[section]"))
        .containsExactly(line("c", "1", 5));
    assertThat(problems.stream().map(ConfigProblem::render))
        .containsExactly(
            "t:1: error: this line is not a setting: \"nonsense\"\n  detail: Expected: key ="
                + " value, or a comment after '#'.",
            "t:2: error: missing key before '='\n  detail: Expected: key = value",
            "t:3: error: the quote ' is not closed\n  detail: Expected: key = 'value'",
            "t:4: error: unexpected text after the closing quote: \"y\"\n  detail: Expected the"
                + " end of the line, or a comment.",
            "t:6: error: this line is not a setting: \"[section]\"\n  detail: Expected: key ="
                + " value, or a comment after '#'.");
  }

  @Test
  void syntaxErrorMessagesDoNotRevealSecrets() {
    assertThat(
            parse(
                "shared_secret: aGlkZGVu=\n"
                    + "API_KEY bob:hidden\n"
                    + "api_key = 'bob' hidden\n"
                    + "bob:hidden\n"
                    + "aGlkZGVuIGFuZCBsb25n+/A="))
        .isEmpty();
    assertThat(problems.stream().map(ConfigProblem::render))
        .hasSize(5)
        .noneMatch(text -> text.contains("aGlkZGVu") || text.contains("hidden"));
  }

  @Test
  void randomTextYieldsWellFormedSettingsOrErrors() {
    String alphabet = "ab=#'\"\\\n\r \t${}:\0ü1";
    Random random = new Random(7);
    for (int round = 0; round < 20_000; round++) {
      StringBuilder text = new StringBuilder();
      int length = random.nextInt(40);
      for (int i = 0; i < length; i++) {
        text.append(alphabet.charAt(random.nextInt(alphabet.length())));
      }
      problems.clear();
      int lines = text.toString().split("\n", -1).length;
      assertThat(parse(text.toString()))
          .allSatisfy(line -> {
            assertThat(line.key()).isNotEmpty().doesNotContain("=", "#", "\n");
            assertThat(line.value()).doesNotContain("\n");
            assertThat(line.place().line()).isBetween(1, lines);
          });
      assertThat(problems).allSatisfy(p -> assertThat(p.place().line()).isBetween(1, lines));
    }
  }

  @Test
  void invisibleCharactersAreNormalizedOutsideQuotes() {
    for (String c : List.of("\u00a0", "\u202f", "\u3000", "\u200b", "\u200e", "\ufeff", "\u00ad")) {
      assertThat(parse("_\n_a_=_/no/such_ _# c\n_# d\nb =_'x y'_\n".replace("_", c)))
          .containsExactly(line("a", "/no/such", 2), line("b", "x y", 4));
    }
    assertThat(value("16\u00a0M\u200bB\u00a0# c")).isEqualTo("16 MB");
    assertThat(value("'a\u00a0b'")).isEqualTo("a\u00a0b");
  }

  @Test
  void invisibleCharactersStayInASecretAndInTheNameOfAnExistingFile(@TempDir Path directory)
      throws IOException {
    assumeTrue("UTF-8".equals(System.getProperty("sun.jnu.encoding")), "file names are ASCII");
    String data = directory + "/data\u00a0";
    assertThat(value(data)).isEqualTo(directory + "/data");
    Files.createDirectory(Path.of(data));
    assertThat(value(data)).isEqualTo(data);
    assertThat(parse("shared_secret = s\u00a0\napi_key =\u00a0@login"))
        .containsExactly(line("shared_secret", "s\u00a0", 1), line("api_key", "@login", 2));
  }
}
