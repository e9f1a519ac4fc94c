package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.SlotClient.State;
import org.rale.agentkeys.diagnosis.Diagnosis;

class SlotClientTest {
  private static final Map<String, SlotClient> STALLED =
      Map.of("far1", new SlotClient(State.STALLED, 7), "far2", new SlotClient(State.STALLED, -1));

  private static String report(Map<String, SlotClient> clients, String accepted) {
    Inventory.SlotStates states =
        new Inventory.SlotStates(
            Map.of("far1", 50331000L, "far2", 0L),
            List.of(),
            List.of(),
            Inventory.MAX_SLOTS,
            clients);
    return "detail/node/pg1="
        + States.details(
            new Inventory(
                180_000,
                List.of("far1", "far2"),
                List.of(),
                Map.of(Inventory.ACCEPTED_WARNINGS, accepted),
                states));
  }

  private static List<Problem> problems(String accepted) {
    return Diagnosis.of(States.healthy(report(STALLED, accepted))).problems();
  }

  @Test
  void onlyTheReportOfThePrimaryCounts() {
    assertThat(SlotClient.of(States.healthy(report(STALLED, "")))).isEqualTo(STALLED);
    assertThat(SlotClient.of(States.healthy(report(STALLED, ""), "primary"))).isEmpty();
  }

  @Test
  void warningCanBeAcceptedForOneSlotOrAll() {
    assertThat(problems("")).hasSize(2).allMatch(each -> each.code() == ProblemCode.SLOT_STALLED);
    assertThat(problems("slot_stalled:far1"))
        .map(Problem::summary)
        .containsExactly(
            "pg1: the client of the slot far2 has made no progress for at least 5 minutes");
    assertThat(problems("slot_stalled")).isEmpty();
  }

  @Test
  void lagUnderAnAgentOfRelease07IsTheRetainedWal() {
    String report = report(Map.of(), "");
    assertThat(report).doesNotContain("slot_clients");
    assertThat(SlotClient.of(States.healthy(report)))
        .isEqualTo(Map.of("far1", new SlotClient(State.UNKNOWN, 648), "far2", SlotClient.UNKNOWN));
  }
}
