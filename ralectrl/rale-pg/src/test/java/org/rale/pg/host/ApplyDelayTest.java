package org.rale.pg.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.pg.config.Settings;

class ApplyDelayTest {
  private Host host;
  private AutoConf conf;
  private Settings undelayed;

  @BeforeEach
  void createDelayedStandby(@TempDir Path home) throws Exception {
    host = PlainFiles.host(home);
    undelayed = host.settings();
    Files.writeString(undelayed.file(), "apply_delay = 1h\n", StandardOpenOption.APPEND);
    host.configure(Settings.read(undelayed.file()));
    conf = host.data().autoConf();
    Files.writeString(conf.file(), "");
    assertThat(ApplyDelay.keep(host, true)).isTrue();
  }

  @Test
  void delayIsWrittenOnce() throws Exception {
    assertThat(conf.get(ApplyDelay.NAME)).isEqualTo("3600000ms");
    assertThat(ApplyDelay.keep(host, true)).isFalse();
    assertThat(ApplyDelay.warning(host)).isEmpty();
  }

  @Test
  void serverWithoutTheSettingDropsACopiedDelay() throws Exception {
    host.configure(undelayed);

    assertThat(ApplyDelay.keep(host, true)).isTrue();
    assertThat(conf.get(ApplyDelay.NAME)).isNull();
  }

  @Test
  void primaryHasNoDelayToPassOn() throws Exception {
    assertThat(ApplyDelay.keep(host, false)).isTrue();
    assertThat(conf.get(ApplyDelay.NAME)).isNull();
  }

  @Test
  void alterSystemWinsAndIsReported() throws Exception {
    conf.set(ApplyDelay.NAME, "0");
    ApplyDelay.keep(host, true);

    assertThat(conf.get(ApplyDelay.NAME)).isEqualTo("0");
    assertThat(ApplyDelay.warning(host)).isPresent();
  }

  @Test
  void overrideEndsWhenAlterSystemSetsTheAgentsOwnValue() throws Exception {
    conf.set(ApplyDelay.NAME, "7200000");
    ApplyDelay.keep(host, true);
    conf.set(ApplyDelay.NAME, ApplyDelay.ownValue(3_600_000));
    ApplyDelay.keep(host, true);

    assertThat(ApplyDelay.warning(host)).isEmpty();
    assertThat(conf.isManaged(ApplyDelay.NAME)).isTrue();
  }

  @Test
  void primarysAlterSystemDoesNotOverrideTheDelayOfAClone() throws Exception {
    conf.set(ApplyDelay.NAME, "0");
    ApplyDelay.dropInherited(host, host.data().path());
    ApplyDelay.keep(host, true);

    assertThat(conf.get(ApplyDelay.NAME)).isEqualTo("3600000ms");
  }

  @Test
  void delaySetByHandIsLeftAlone() throws Exception {
    host.configure(undelayed);
    conf.set(ApplyDelay.NAME, "5000");
    ApplyDelay.keep(host, true);

    assertThat(ApplyDelay.override(host)).contains("5000ms");
    assertThat(ApplyDelay.warning(host)).isEmpty();
  }

  @Test
  void releasedStandbyKeepsItsDelay() throws Exception {
    conf.release(true);

    assertThat(conf.usersValue(ApplyDelay.NAME)).isEqualTo("3600000ms");
  }
}
