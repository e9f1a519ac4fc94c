package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class OrderReplyTest {
  @Test
  void linesOfAFactStayApartAndCannotControlATerminal() {
    Map<String, String> facts = Map.of("plan", "Keep two.\nDelete \u001b[2J.");
    Order.Reply sent = new Order.Reply(4, Order.Reply.State.DONE, "", facts, List.of());

    assertThat(Order.Reply.parse(sent.encode()).lines("plan"))
        .containsExactly("Keep two.", "Delete _[2J.");
  }
}
