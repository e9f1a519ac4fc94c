package org.rale.ralectrl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Follows the hint of a removed node, "ADD this one again", without naming another server. */
final class RemovedNodeTest {
  private static final String REFUSAL =
      "{'status':'error','code':'NOT_MEMBER','message':'node 1 was removed from its cluster',"
          + "'hint':'ask another node, or ADD this one again'}";

  private static final String UNTRUSTED =
      "{'status':'error','code':'FORBIDDEN','message':'10.0.0.1 is not in trusted_networks'}";

  private static FakeServer server(String status, String list, String add) throws IOException {
    return FakeServer.tcp(peer -> {
      for (String line = peer.read(); line != null; line = peer.read()) {
        String reply = line.contains("STATUS") ? status : line.contains("LIST") ? list : add;
        peer.write(reply.replace('\'', '"') + "\n");
      }
    });
  }

  private static FakeServer member(String cluster) throws IOException {
    return server(
        "{'status':'ok','node_id':2,'state':'ok','cluster_size':1,'cluster_id':'" + cluster + "'}",
        "",
        "{'status':'ok','node_id':1,'already_member':false}");
  }

  private static Program.Run add(String id, String fields, FakeServer member) throws IOException {
    try (FakeServer removed =
        server(
            "{'status':'ok','node_id':1,'state':'removed','cluster_id':'ours'" + fields + "}",
            ("{'status':'ok','nodes':[{'id':2,'name':'two','ip':'127.0.0.1','rale_port':1,"
                    + "'dstore_port':%d,'role':'unknown','state':'offline'}]}")
                .formatted(member.port()),
            REFUSAL)) {
      return new Program()
          .run("--server", removed.address(), "ADD", id, "one", "127.0.0.1", "7400", "7401");
    }
  }

  @Test
  void addOfTheRemovedNodeGoesToAMemberOfItsCluster() throws IOException {
    try (FakeServer member = member("ours")) {
      add("1", "", member).printed("node 1 added\n");
    }
  }

  @Test
  void addOfAnotherNodeIsStillRefused() throws IOException {
    try (FakeServer member = member("ours")) {
      assertThat(add("3", "", member).exit()).isEqualTo(1);
      assertThat(member.requests()).isEmpty();
    }
  }

  @Test
  void anotherClusterAtTheMembersAddressGetsNoAdd() throws IOException {
    try (FakeServer member = member("theirs")) {
      assertThat(add("1", "", member).err()).contains("--server HOST:PORT ADD 1 one 127.0.0.1");
      assertThat(member.requests()).noneMatch(request -> request.contains("ADD"));
    }
  }

  @Test
  void machineThatTheMembersDoNotTrustIsSentToOneOfTheirs() throws IOException {
    try (FakeServer member = server(UNTRUSTED, UNTRUSTED, UNTRUSTED)) {
      assertThat(add("1", "", member).err())
          .contains("trusted_networks", "on a member's machine: ralectrl ADD 1 one 127.0.0.1")
          .doesNotContain("--server");
    }
  }

  @Test
  void adviceToEmptyANodeThatHidesItsStatusComesWithAWarning() throws IOException {
    String refused =
        "{'status':'error','code':'MEMBERSHIP_REFUSED','message':'empty its data directory'}";
    String status = "{'status':'ok','node_id':2,'state':'ok','cluster_size':1}";
    try (FakeServer member = server(status, "{'status':'ok','nodes':[]}", refused);
        FakeServer node = server(UNTRUSTED, UNTRUSTED, UNTRUSTED)) {
      String port = Integer.toString(node.port());
      assertThat(
              new Program()
                  .run("--server", member.address(), "ADD", "1", "one", "127.0.0.1", "7400", port)
                  .err())
          .contains("empty its data directory", "before you delete any data");
    }
  }

  @Test
  void nodeWhoseKeysWereRotatedIsToldToGetAToken() throws IOException {
    String fields = ",'has_secret':'true','require_auth':'true','certificate_renewal':'automatic'";
    try (FakeServer member = member("ours")) {
      assertThat(add("1", fields, member).err()).contains("needs a token").doesNotContain("ADD");
    }
  }
}
