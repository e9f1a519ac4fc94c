package org.rale.pg.rules.sync;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.pg.rules.SiteFixture;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Server;

final class SyncSettingTest {
  private final PrimaryFixture f = new PrimaryFixture();
  private final SyncSetting setting = new SyncSetting(f.out, /* inherited= */ true);

  @ParameterizedTest
  @CsvSource({"true, b, true", "false, b, true", "true, '', false", "false, '', false"})
  void p05StartDecidesWhetherSessionsObey(boolean inherited, String names, boolean obeyed) {
    SyncSetting started = new SyncSetting(f.out, inherited);
    assertThat(started.isObeyed()).isEqualTo(inherited);

    started.starting(names);

    assertThat(started.isObeyed()).isEqualTo(obeyed);
  }

  @ParameterizedTest
  @CsvSource({"b, true", "'', false"})
  void p05OnlyAnEmptySettingCastsDoubt(String names, boolean obeyed) {
    assertThat(f.decide(_ -> setting.set(names)).commands())
        .containsExactly(new Command.SetSyncNames(names));
    assertThat(setting.isObeyed()).isEqualTo(obeyed);
  }

  @ParameterizedTest
  @CsvSource({"b, b, true", "'', b, false", "b, '', false"})
  void p05AdministratorMayEmptyThePrimarysSetting(String loaded, String inFile, boolean obeyed) {
    f.names = loaded;
    f.namesInFile = inFile;

    setting.observe(f.seen());

    assertThat(setting.isObeyed()).isEqualTo(obeyed);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void p05AdministratorMayEmptyAStandbysSetting(boolean empty) {
    Server.Standby usual = SiteFixture.standby(null, false);
    f.instead =
        new Server.Standby(
            usual.vitals(), true, 0, false, 0, usual.replay(), false, empty, usual.upstream());

    setting.observe(f.seen());

    assertThat(setting.isObeyed()).isEqualTo(!empty);
  }

  @Test
  void p05LostSessionCastsNoDoubt() {
    f.refuse(0);

    setting.observe(f.seen());

    assertThat(setting.isObeyed()).isTrue();
  }

  @Test
  void p05CheckpointProvesNothingIfTheSettingWasEmptiedMeanwhile() {
    setting.set("");
    setting.set("b");
    long mark = setting.mark();
    setting.set("");
    setting.set("b");

    setting.confirm(mark);
    assertThat(setting.isObeyed()).isFalse();

    setting.confirm(setting.mark());
    assertThat(setting.isObeyed()).isTrue();
  }

  @Test
  void p05CheckpointProvesNothingAboutALaterRun() {
    long mark = setting.mark();
    setting.starting("");

    setting.confirm(mark);

    assertThat(setting.isObeyed()).isFalse();
  }

  @Test
  void p05NextAgentLearnsOfEachChange() {
    assertThat(f.decide(_ -> setting.set("")).actions())
        .containsExactly(new Action.RememberSync(false));
    assertThat(f.decide(_ -> setting.set("")).actions()).isEmpty();
    assertThat(f.decide(_ -> setting.confirm(setting.mark())).actions())
        .containsExactly(new Action.RememberSync(true));
  }
}
