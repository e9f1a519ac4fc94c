package org.rale.pg.admin;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.SiteOverrides;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;

class ConfigurationTextTest {
  private static final SharedConfiguration BASE =
      SharedConfiguration.NONE.with(
          Map.of("work_mem", "4MB", "log_line_prefix", "'%m' \\ # "),
          List.of("local all all peer", "host all all ::/0 reject"));

  private static SharedConfiguration parse(String text) throws Failure {
    return ConfigurationText.parse("f", text, BASE);
  }

  @Test
  void formattedConfigurationParsesBackUnchanged() throws Failure {
    assertThat(
            ConfigurationText.parse("f", ConfigurationText.format(BASE), SharedConfiguration.NONE))
        .isEqualTo(BASE);
  }

  @Test
  void argumentKeepsItsBlanksButForThoseAfterASpacedSign() {
    assertThat(ConfigurationText.value("a=%m [%p] ")).isEqualTo("%m [%p] ");
    assertThat(ConfigurationText.value("a= x=y")).isEqualTo(" x=y");
    assertThat(ConfigurationText.value("a = on")).isEqualTo("on");
    assertThat(ConfigurationText.value("a = %m ")).isEqualTo("%m ");
    assertThat(ConfigurationText.value("a= 'it''s ' ")).isEqualTo("it's ");
  }

  @Test
  void allProblemsOfAFileAreNamedAtOnce() throws Failure {
    assertThatThrownBy(() -> parse("a = b c\nport = 1\nwork_mem\n"))
        .isInstanceOfSatisfying(
            Failure.class, e -> assertThat(e.sentence()).contains("f:1:", "f:3:", "port can't"));
    assertThatThrownBy(() -> ConfigurationText.requireStorable(parse("port = 1\nhba_file = x\n")))
        .isInstanceOfSatisfying(
            Failure.class, e -> assertThat(e.sentence()).contains("port can't", "hba_file can't"));
    assertThatThrownBy(() -> parse("wrong\n".repeat(60)))
        .isInstanceOfSatisfying(
            Failure.class, e -> assertThat(e.details()).hasSize(50).endsWith("and 10 more"));
  }

  @Test
  void commentsInAServersFilesMayHoldAnyBytes(@TempDir Path data) throws Exception {
    assertThat(Files.createFile(data.resolve("postgres")).toFile().setExecutable(true)).isTrue();
    String places = "data_directory = %1$s\nbin_directory = %1$s\n".formatted(data);
    Settings local = Settings.read(Files.writeString(data.resolve("conf"), "node = a\n" + places));
    String comment = "# gr\u00fcn \0\r\n";
    Path rules = data.resolve("pg_hba.conf");
    Files.writeString(data.resolve("postgresql.conf"), comment + "work_mem = 1MB", ISO_8859_1);
    Files.writeString(rules, comment + "local all all peer", ISO_8859_1);

    SharedConfiguration found = ConfigurationText.ofServer(local, SharedConfiguration.NONE);
    assertThat(found.settings()).isEqualTo(Map.of("work_mem", "1MB"));
    assertThat(found.rules()).containsExactly("local all all peer");

    Files.writeString(rules, "local all gr\u00fcn peer", ISO_8859_1);
    assertThatThrownBy(() -> ConfigurationText.ofServer(local, SharedConfiguration.NONE))
        .hasMessageStartingWith(rules + ": the file is not UTF-8 text");
  }

  @Test
  void overridesHaveTheirOwnSectionsAndSurviveAFileWithoutThem() throws Failure {
    SharedConfiguration own =
        parse("[postgresql.conf of this site]\nwork_mem = 1MB\n[pg_hba.conf of this site]\na b c");

    assertThat(own.common()).isEqualTo(BASE);
    assertThat(ConfigurationText.difference(BASE, own))
        .containsExactly("+ work_mem = '1MB'  # this site", "+ a b c  # this site");
    assertThat(parse(ConfigurationText.format(own))).isEqualTo(own);
    assertThat(ConfigurationText.parse("f", ConfigurationText.format(BASE), own)).isEqualTo(own);
    assertThat(ConfigurationText.parse("f", ConfigurationText.format(BASE, true), own))
        .isEqualTo(BASE);
  }

  @Test
  void importDoesNotShareTheOverridesInTheFiles() {
    SharedConfiguration own =
        BASE.with(
            new SiteOverrides(
                Map.of("work_mem", "1MB", "jit", "off"), List.of("a b c"), List.of()));
    SharedConfiguration inFiles = own.effective();

    assertThat(ConfigurationText.withoutOverrides(inFiles.settings(), inFiles.rules(), own))
        .isEqualTo(own);
  }

  @Test
  void fileWithOneSectionReplacesOnlyThatSection() throws Failure {
    assertThat(parse("\uFEFFWork_Mem=8MB # more\r\n\r\n  timezone 'Europe/Rome'\r\n"))
        .isEqualTo(BASE.with(Map.of("work_mem", "8MB", "timezone", "Europe/Rome"), BASE.rules()));
    assertThat(parse("[PG_HBA.CONF]\r\nlocal all \\\r\nall trust\r\n"))
        .isEqualTo(BASE.with(BASE.settings(), List.of("local all all trust")));
  }

  @Test
  void emptyOrMalformedFileIsRejected() {
    assertThatThrownBy(() -> parse("# nothing\n")).hasMessageContaining("neither settings nor");
    assertThatThrownBy(() -> parse("a = 1\nlocal all all peer\n")).hasMessageContaining("f:2:");
  }

  @Test
  void differenceShowsChangedSettingsAndReorderedRules() {
    assertThat(ConfigurationText.difference(BASE, BASE)).isEmpty();
    SharedConfiguration changed =
        BASE.with(
            Map.of("work_mem", "8MB", "log_line_prefix", "'%m' \\ # "),
            List.of("host all all ::/0 reject", "local all all peer"));
    assertThat(ConfigurationText.difference(BASE, changed))
        .containsExactly(
            "- work_mem = '4MB'",
            "+ work_mem = '8MB'",
            "- local all all peer",
            "- host all all ::/0 reject",
            "+ host all all ::/0 reject",
            "+ local all all peer");
  }

  @Test
  void backslashEscapesAreDecodedButNonAsciiOctalEscapeIsRefused() throws Failure {
    assertThat(parse("a = '%m\\t$1\\''").settings()).containsEntry("a", "%m\t$1'");
    assertThat(parse("a = '\\303'").fault()).isPresent();
  }
}
