package org.rale.ralectrl.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Field;

class AddedNodeCheckTest {
  private static final List<Field> STATUS =
      List.of(Field.of("node_id", 2), Field.of("node_name", "b"), Field.of("rale_port", 7400));

  private static List<String> discrepancies(
      String name, String host, int port, List<Field> status) {
    return AddedNodeCheck.discrepancies(
        new Request.Add(2, name, host, port, 7401),
        new Response.StatusReport(status),
        List.of(
            new NodeInfo(1, "a", "10.0.0.1", 7400, 7401, "leader", true),
            new NodeInfo(2, name, host, port, 7401, "follower", true)));
  }

  @Test
  void warnsOfWrongPortWrongNameAndLoopbackAddress() {
    assertThat(discrepancies("b", "10.0.0.2", 7400, STATUS)).isEmpty();
    assertThat(discrepancies("a", "10.0.0.2", 7040, STATUS))
        .containsExactly(
            "node 2 was added with rale_port 7040, but listens on 7400",
            "node 2 was added as a, but its node_name is b",
            "node 1 is also named a");
    assertThat(discrepancies("b", "127.0.0.1", 7400, STATUS))
        .singleElement()
        .asString()
        .contains("loopback");
  }
}
