package org.rale.ralectrl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** LEADER: what it prints, and that its exit code is about the node that was asked. */
class LeaderTest {
  /** {@link FakeServer#STATUS} is that of node 1. */
  private static String leader(int id) {
    return "{\"status\":\"ok\",\"leader_id\":%d,\"term\":5,\"name\":\"node%d\",\"ip\":\"::1\","
            .formatted(id, id)
        + "\"rale_port\":7400,\"dstore_port\":7401}";
  }

  @Test
  void exitsWith0IfThisNodeIsLeader() throws IOException {
    try (FakeServer server = FakeServer.tcp(FakeServer.replying(leader(1)))) {
      new Program()
          .run("-s", server.address(), "LEADER")
          .printed("leader 1 node1 ::1 7401 term 5\n");
      new Program().run("-s", server.address(), "LEADER", "-o", "json").printed(leader(1) + "\n");
    }
  }

  @Test
  void exitsWith10IfAnotherNodeIsLeader() throws IOException {
    try (FakeServer server = FakeServer.tcp(FakeServer.replying(leader(2)))) {
      Program.Run run = new Program().run("-s", server.address(), "leader");
      assertThat(run).isEqualTo(new Program.Run(10, run.bytes(), ""));
      assertThat(run.out()).isEqualTo("leader 2 node2 ::1 7401 term 5\n");
    }
  }

  @Test
  void exitsWith11IfThereIsNoLeader() throws IOException {
    String none = "{\"status\":\"ok\",\"leader_id\":-1,\"term\":5}";
    try (FakeServer server = FakeServer.tcp(FakeServer.replying(none))) {
      Program.Run run = new Program().run("-s", server.address(), "LEADER");
      assertThat(run).isEqualTo(new Program.Run(11, run.bytes(), ""));
      assertThat(run.out()).isEqualTo("no leader term 5\n");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"\"cluster_size\":0", "\"cluster_size\":3,\"state\":\"removed\""})
  void serverInNoClusterAnswersOnlyIfNoMemberDoes(String fields) throws IOException {
    String outside = "{\"status\":\"ok\",\"node_id\":7," + fields + "}";
    String inside = "{\"status\":\"ok\",\"node_id\":1,\"cluster_size\":3}";
    String nodes = "{\"status\":\"ok\",\"nodes\":[]}";
    for (Map.Entry<String, String> each :
        Map.of("STATUS", inside, "LEADER", leader(1), "LIST", nodes).entrySet()) {
      try (FakeServer first = FakeServer.tcp(answering(outside, ""));
          FakeServer second = FakeServer.tcp(answering(inside, each.getValue()))) {
        new Program()
            .run("-s", first.address() + "," + second.address(), each.getKey(), "-o", "json")
            .printed(each.getValue() + "\n");
        assertThat(first.requests()).hasSize(1);
      }
    }
    try (FakeServer first = FakeServer.tcp(answering(outside, ""));
        FakeServer second = FakeServer.tcp(answering(outside.replace("7", "8"), ""))) {
      new Program()
          .run("-s", first.address() + "," + second.address(), "STATUS", "-o", "json")
          .printed(outside + "\n");
    }
  }

  private static FakeServer.Conduct answering(String status, String other) {
    return peer -> peer.write((peer.read().contains("STATUS") ? status : other) + "\n");
  }

  @Test
  void bothStatusAndLeaderAreResentToTheNextNodeIfTheFirstStopsBetweenThem() throws IOException {
    String stopping = FakeServer.STATUS + "\n";
    try (FakeServer first =
            FakeServer.tcp(
                peer -> {
                  peer.read();
                  peer.write(stopping);
                },
                FakeServer.failing("SHUTTING_DOWN", "this node is shutting down"));
        FakeServer second = FakeServer.tcp(FakeServer.replying(leader(1)))) {
      new Program()
          .run("-s", first.address() + "," + second.address(), "LEADER")
          .printed("leader 1 node1 ::1 7401 term 5\n");
      assertThat(second.requests()).hasSize(2);
    }
  }

  @Test
  void exitsWith1IfTheNodeIsInNoCluster() throws IOException {
    try (FakeServer server = FakeServer.tcp(FakeServer.failing("NOT_MEMBER", "in no cluster"))) {
      new Program()
          .run("-s", server.address(), "LEADER")
          .failed(1, "ralectrl: error: in no cluster\n");
    }
  }
}
