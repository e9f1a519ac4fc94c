package org.rale.pg.server.slots;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.States;
import org.rale.agentkeys.StoredValue;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;

final class SlotSettingsTest {
  private static final ClusterState CLUSTER =
      new ClusterState(Map.of(Key.SYNC.path(), new StoredValue(1, "a b")), null);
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
        /* primary= */ true, /* logical= */ true, /* onlyOwn= */ false, List.of("rale_b"), CLUSTER);
    assertThat(conf.get("synchronized_standby_slots")).isEqualTo("rale_b");
    assertThat(conf.get(SlotSettings.SLOT_NAME)).isNull();
  }

  @Test
  void logicalClientsWaitForTheStandbysThatAreOrWillBeFitForPromotion() {
    List<Server.Sender> senders =
        Stream.of("b", "c", "d", "barman")
            .map(name -> new Server.Sender(name, null, true, 0, 0, false))
            .toList();
    Server changing =
        new Server.Primary(null, 1, "b", "c", senders, 0, false, false, Set.of(), Set.of());
    assertThat(Slots.successors(changing, Policy.Mode.ON, CLUSTER)).containsOnly("b", "c");

    Server asynchronous =
        new Server.Primary(null, 1, "", "", senders, 0, false, false, Set.of(), Set.of());
    ClusterState cluster =
        States.of(
            "server/b=",
            "server/c=",
            "server/d=",
            "server/absent=",
            "node/b=lead=on",
            "node/c=lead=off");
    assertThat(Slots.successors(asynchronous, Policy.Mode.OFF, cluster)).containsOnly("b", "d");
  }

  private String limitOfStandby(boolean onlyOwn) throws IOException {
    settings.update(/* primary= */ false, /* logical= */ false, onlyOwn, List.of(), CLUSTER);
    return conf.get(SlotSettings.KEEP_SIZE);
  }
}
