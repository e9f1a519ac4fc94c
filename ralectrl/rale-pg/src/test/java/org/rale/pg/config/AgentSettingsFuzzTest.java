package org.rale.pg.config;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.client.output.Failure;

/** The input is read as rale-pg.conf, as the file of raled's members, and as DATA.programs. */
final class AgentSettingsFuzzTest {
  private static final String REQUIRED = "node = a\ndata_directory = /d\n";
  private static final String NEEDS_NO_QUOTING = "[^\\s'\"\\\\$`;]+";

  private static ProgramsFile programs;

  @BeforeAll
  static void prepareFiles(@TempDir Path home) throws Failure {
    Map<String, String> given =
        Map.of("node", "a", "data_directory", home + "/data", "bin_directory", "/old");
    programs = new ProgramsFile(Settings.of(SettingsFile.of(home, given)));
  }

  static Stream<byte[]> seeds() {
    Stream<String> defaults =
        Setting.defaults().entrySet().stream()
            .map(each -> REQUIRED + each.getKey() + " = " + each.getValue());
    Stream<String> others =
        Stream.of(
            REQUIRED + "synchronous_mode = strict\r\nfailover = 'fast' # c\r\npause_tolerance = 2s",
            REQUIRED + "rale = unix:/a,b [fd00::1]:7401, h:1\npgbouncers = [::1]:6432, h:2",
            REQUIRED + "accepted_warnings = slot_lost_at_failover:s\nslot_size = 1.5 GB",
            "10.0.0.1:7401\nfd00::1:7401\n",
            "rale-pg programs 1\nbin_directory /old\n14 /old\n15 /new\n");
    return Stream.concat(
        Stream.concat(defaults, others).map(text -> text.getBytes(UTF_8)),
        Stream.of(REQUIRED.getBytes(UTF_16)));
  }

  @MethodSource("seeds")
  @FuzzTest
  void file(byte[] input) throws IOException {
    Path file = Files.write(programs.path(), input);
    checkSettings(file);
    assertThat(programs.choose().toString()).startsWith("/").matches(NEEDS_NO_QUOTING);
    List<String> members = new MembersFile(file).read();
    if (!members.isEmpty()) {
      assertThat(new MembersFile(Files.write(file, members)).read()).isEqualTo(members);
    }
  }

  private static void checkSettings(Path file) {
    try {
      Settings settings = Settings.of(SettingsFile.read(file));
      assertThat(
              List.of(
                  settings.cluster(),
                  settings.node(),
                  settings.address().host(),
                  settings.superuser(),
                  settings.replicationUser(),
                  settings.dataDirectory().toString(),
                  settings.stateDirectory().toString()))
          .allMatch(word -> word.matches(NEEDS_NO_QUOTING));
      assertThat(settings.serverOptions(19)).noneMatch(option -> option.contains("\n"));
    } catch (Failure e) {
      assertThat(e.exitCode()).isEqualTo(2);
      assertThat(e.sentence()).as("the message with its detail or hint").isNotEqualTo(e.text());
    }
  }
}
