package org.rale.pg.server.slots;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Entry;
import org.rale.postgres.Key;

final class SlotSettingsTest {
  private static final ClusterState CLUSTER =
      new ClusterState(Map.of(Key.SYNC.path(), new Entry(1, "a b")), null);
  private AutoConf conf;
  private SlotSettings settings;

  @BeforeEach
  void createDatabase(@TempDir Path home) throws Exception {
    Host host = PlainFiles.host(home);
    conf = host.data().autoConf();
    settings = new SlotSettings(host);
  }

  @Test
  void limitIsImposedNeitherOnTheSlotsOfOthersNorOverTheUsersOwn() throws IOException {
    settings.allow(5 << 20);
    assertThat(limitOfStandby(/* onlyOwn= */ true)).isEqualTo("5MB");
    assertThat(limitOfStandby(/* onlyOwn= */ false)).isNull();
    conf.set(SlotSettings.KEEP_SIZE, "1TB");
    assertThat(limitOfStandby(/* onlyOwn= */ true)).isEqualTo("1TB");
  }

  @Test
  void logicalClientsWaitForTheSynchronousStandbyWhichCopiesTheirSlots() throws IOException {
    conf.manage(Map.of(SlotSettings.SLOT_NAME, "rale_a"));
    settings.update(
        /* primary= */ false, /* logical= */ true, /* onlyOwn= */ false, List.of(), CLUSTER);
    assertThat(List.of(SlotSettings.SYNCHRONIZE, "hot_standby_feedback"))
        .map(conf::get)
        .containsOnly("on");
    settings.update(
        /* primary= */ true,
        /* logical= */ true,
        /* onlyOwn= */ false,
        List.of("rale_b", "rale_c"),
        CLUSTER);
    assertThat(conf.get("synchronized_standby_slots")).isEqualTo("rale_b");
    assertThat(conf.get(SlotSettings.SLOT_NAME)).isNull();
  }

  private String limitOfStandby(boolean onlyOwn) throws IOException {
    settings.update(/* primary= */ false, /* logical= */ false, onlyOwn, List.of(), CLUSTER);
    return conf.get(SlotSettings.KEEP_SIZE);
  }
}
