package org.rale.ralectrl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests what DOCTOR makes of the node that answers at a member's address. */
final class DoctorSurveyTest {
  private static FakeServer node(int id, String cluster, String members) throws IOException {
    String status =
        ("{'status':'ok','node_id':%d,'state':'no_leader','leader_id':-1,'voters':2,"
                + "'cluster_id':'%s'}")
            .formatted(id, cluster);
    String list = "{'status':'ok','nodes':[" + members + "]}";
    return FakeServer.tcp(peer -> {
      for (String line = peer.read(); line != null; line = peer.read()) {
        peer.write((line.contains("STATUS") ? status : list).replace('\'', '"') + "\n");
      }
    });
  }

  private static String member(int id, int port, String state) {
    return ("{'id':%d,'name':'n%d','ip':'127.0.0.1','rale_port':1,'dstore_port':%d,"
            + "'role':'follower','state':'%s'}")
        .formatted(id, id, port, state);
  }

  private static String reportIfMember2IsAnsweredBy(int id) throws IOException {
    try (FakeServer other = node(id, "theirs", "");
        FakeServer own =
            node(1, "ours", member(1, 1, "online") + "," + member(2, other.port(), "offline"))) {
      return new Program().run("--server", own.address(), "DOCTOR").out();
    }
  }

  @Test
  void memberIsInAnotherClusterOnlyIfItsOwnIdAnswersFromThere() throws IOException {
    assertThat(reportIfMember2IsAnsweredBy(2))
        .contains("n2 runs in another cluster", "If cluster theirs", "--rejoin --replace");
    assertThat(reportIfMember2IsAnsweredBy(7))
        .contains("is node 7 of cluster theirs")
        .doesNotContain("--replace");
  }
}
