package org.rale.pg.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.host.ApplyDelay;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;

class DelayOverrideTest {
  private final List<String> changes = new ArrayList<>();
  private Host host;
  private String underlying = "0";

  @BeforeEach
  void createStandby(@TempDir Path home) throws Exception {
    host = PlainFiles.host(home);
  }

  @Test
  void resetOfTheOnlyDelayNeedsConsent() {
    assertThatThrownBy(() -> change("1h", OptionalLong.empty())).hasMessage("3600000 to 0");
    assertThat(changes).isEmpty();
  }

  @Test
  void shorterTimeNeedsConsent() {
    assertThatThrownBy(() -> change("1d", OptionalLong.of(5000))).hasMessage("86400000 to 5000");
    assertThat(changes).isEmpty();
  }

  @Test
  void resetToALongerDelayInPostgresqlConfNeedsNone() throws Exception {
    underlying = "90 min";
    change("1h", OptionalLong.empty());

    assertThat(changes).containsExactly("alter system reset recovery_min_apply_delay");
  }

  @Test
  void resetToApplyDelayNeverRemovesTheSetting() throws Exception {
    Path file = host.settings().file();
    Files.writeString(file, "apply_delay = 1h\n", StandardOpenOption.APPEND);
    host.configure(Settings.read(file));
    change("30min", OptionalLong.empty());

    assertThat(changes).containsExactly("alter system set recovery_min_apply_delay = '3600000ms'");
  }

  /** The administrator declines every question. */
  private void change(String current, OptionalLong ms) throws Exception {
    host.data().autoConf().set(ApplyDelay.NAME, current);
    DelayOverride.change(
        host,
        ms,
        (fromMs, toMs) -> {
          throw Failure.failed(fromMs + " to " + toMs, "");
        },
        statement -> {
          if (statement.startsWith("alter")) {
            changes.add(statement);
          } else if (statement.contains("pg_file_settings")) {
            return underlying;
          }
          return statement.contains("current_setting") ? current : "true";
        });
  }
}
