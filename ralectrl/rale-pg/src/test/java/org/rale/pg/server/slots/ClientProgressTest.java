package org.rale.pg.server.slots;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.SlotClient;
import org.rale.agentkeys.SlotClient.State;
import org.rale.pg.server.slots.ClientProgress.Sample;

class ClientProgressTest {
  private ClientProgress progress = new ClientProgress(List.of(), List.of());
  private List<String> ofServers = List.of();

  private SlotClient connected(int minute, long position, long end) {
    return judge(minute, new Sample("far", position, true, false, false, end));
  }

  private SlotClient absent(int minute, long position, long end) {
    return judge(minute, new Sample("far", position, false, false, false, end));
  }

  private SlotClient judge(int minute, Sample sample) {
    progress.update(List.of(sample), ofServers, minute * 60_000L);
    return progress.clients().get("far");
  }

  private static Inventory report(long position, Map<String, SlotClient> clients) {
    return new Inventory(
        180_000,
        List.of("far"),
        List.of(),
        Map.of(),
        new Inventory.SlotStates(
            Map.of("far", position), List.of(), List.of(), Inventory.MAX_SLOTS, clients));
  }

  @Test
  void timeCountsOnlyWhileTheClientLacksWal() {
    connected(0, 150, 150);
    assertThat(absent(60, 100, 150)).isEqualTo(new SlotClient(State.DISCONNECTED, 0));
    assertThat(absent(64, 100, 170)).isEqualTo(new SlotClient(State.DISCONNECTED, 20));
    assertThat(absent(65, 100, 170)).isEqualTo(new SlotClient(State.STALLED, 20));
    assertThat(connected(99, 151, 900)).isEqualTo(new SlotClient(State.STREAMING, 749));
  }

  @Test
  void forkedStandbyIsStalledUntilItIsRewound() {
    connected(0, 900, 200);
    connected(3, 100, 210);
    connected(4, 150, 220);
    assertThat(absent(5, 900, 230)).isEqualTo(new SlotClient(State.STALLED, -1));
    assertThat(connected(6, 235, 240)).isEqualTo(new SlotClient(State.STREAMING, 5));
    assertThat(connected(16, 236, 250).state()).isEqualTo(State.STREAMING);
  }

  @Test
  void forkedStandbyStaysStalledWhenThePrimaryPassesItsPosition() {
    connected(0, 900, 200);
    absent(5, 900, 800);
    assertThat(absent(6, 900, 950)).isEqualTo(new SlotClient(State.STALLED, 50));
  }

  @Test
  void warningOutlastsAFailoverAndTheAgentButNotTheSlot() {
    progress.inherit(report(100, Map.of("far", new SlotClient(State.STALLED, 100))));
    progress.inherit(Inventory.NONE);
    progress = new ClientProgress(progress.following(), progress.stalled());
    assertThat(absent(0, 100, 200).state()).isEqualTo(State.STALLED);

    progress.update(List.of(), List.of(), 0);
    assertThat(absent(1, 100, 200).state()).isEqualTo(State.UNUSED);
  }

  @Test
  void underAPrimaryOfRelease07AnAdvancingSlotIsFollowing() {
    progress.inherit(report(100, Map.of()));
    progress.inherit(report(100, Map.of()));
    assertThat(progress.following()).isEmpty();
    progress.inherit(report(110, Map.of()));
    absent(0, 110, 200);
    assertThat(absent(5, 110, 200).state()).isEqualTo(State.STALLED);
  }

  @Test
  void slotThatAServerOfTheClusterHasLeftIsNotStalled() {
    ofServers = List.of("far");
    connected(0, 100, 100);
    absent(1, 100, 200);
    assertThat(absent(60, 100, 200).state()).isEqualTo(State.UNUSED);
  }
}
