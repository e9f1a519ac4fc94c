package org.rale.raled;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raled.EmbeddedNode.NAT;
import static org.rale.raled.EmbeddedNode.STRANGER;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.raled.EmbeddedNode.Connection;
import org.rale.raled.auth.CheapHashes;
import org.rale.raled.peer.TestNode;

/** Whom the nodes of a cluster serve as members come and go, and after a partition. */
@ExtendWith(CheapHashes.class)
class MembersHostsTest {
  /** A node that reaches a follower before the leader sends its clients there. */
  private static final String ELSEWHERE = "; ask node ";

  @TempDir Path directory;
  private final List<EmbeddedNode> nodes = new ArrayList<>();

  @AfterEach
  void stop() {
    nodes.forEach(EmbeddedNode::close);
  }

  /** The first node founds the cluster. */
  private EmbeddedNode add() throws Exception {
    EmbeddedNode node = new EmbeddedNode(directory, nodes.size() + 1);
    nodes.add(node);
    nodes.get(0).add(node.start());
    return node;
  }

  private static void awaitReply(EmbeddedNode node, String from, String part) {
    TestNode.until(part, () -> node.askFrom(from, "STATUS").contains(part));
  }

  @Test
  void S_26_addressOfAMembersLinkIsTrustedUntilItsRemoval() throws Exception {
    EmbeddedNode one = add();
    assertThat(one.askFrom(NAT, "STATUS")).contains("trusted_networks");

    EmbeddedNode two = add();
    awaitReply(one, NAT, "cluster_size=2");
    awaitReply(two, NAT, "cluster_size=2");
    assertThat(two.askFrom(NAT, "PUT k v")).startsWith("OK");
    assertThat(one.askFrom(STRANGER, "GET k")).contains("trusted_networks");

    one.done("REMOVE 2");
    assertThat(one.askFrom(NAT, "GET k")).contains("trusted_networks");
  }

  @Test
  void S_26_nodeThatWasRemovedWhileItWasDownGetsALinkButNoTrust() throws Exception {
    EmbeddedNode one = add();
    EmbeddedNode two = add();
    EmbeddedNode three = add();
    three.close();
    one.done("REMOVE 3");
    one.done("REMOVE 2");
    two.close();
    // A new process does not call the removed nodes.
    one.close();
    one.start();

    three.start().awaitStatus("peer_1_links=out");
    awaitReply(one, NAT, "needs a login");
  }

  /** With the long timeout, the node does not miss its leader before it reconnects. */
  @ParameterizedTest
  @CsvSource({"300, leader_id=-1", "30000, peer_1_links=none"})
  void S_27_removedUsersWaitingRequestsAreRefusedWhenTheNodeReconnects(int timeoutMs, String cutOff)
      throws Exception {
    EmbeddedNode one = add();
    add();
    EmbeddedNode three = new EmbeddedNode(directory, 3);
    nodes.add(three);
    three
        .set("RALE_ELECTION_TIMEOUT_MIN", timeoutMs)
        .set("RALE_ELECTION_TIMEOUT_MAX", 2 * timeoutMs);
    one.add(three.start());
    one.done("USER ADD alice a1 admin");
    one.done("USER ADD bob b1 admin");
    one.done("PUT k old");
    try (Connection alice = three.connect(STRANGER);
        Connection bob = three.connect(STRANGER);
        Connection reader = three.connect(STRANGER);
        Connection watcher = three.connect(STRANGER)) {
      assertThat(alice.ask("AUTH alice a1")).startsWith("OK");
      for (Connection each : List.of(bob, reader, watcher)) {
        assertThat(each.ask("AUTH bob b1")).startsWith("OK");
      }
      // The others lack this secret, so it cuts the node off.
      three.set("RALE_SHARED_SECRET", "a secret that no other node has");
      three.awaitStatus(cutOff);
      three.awaitStatus("peer_2_links=none");
      assertThat(bob.ask("GET k LOCAL")).contains("old");
      bob.send("PUT by-bob x\nDELETE k\n");
      reader.send("KEYS\n");
      watcher.send("WAIT later 0 30000\n");
      alice.send("PUT a 1\nPUT a 2\nGET a\n");
      one.done("USER REMOVE bob");
      one.done("PUT later secret");
      three.set("RALE_SHARED_SECRET", "");

      for (Connection each : List.of(bob, bob, reader, watcher)) {
        assertThat(each.read()).containsAnyOf("the login as bob has ended", ELSEWHERE);
      }
      for (String expected : List.of("OK", "OK", "OK: 2")) {
        assertThat(alice.read()).containsAnyOf(expected, ELSEWHERE);
      }
    }
    assertThat(one.ask("KEYS")).contains("\"k\"").doesNotContain("by-bob");
  }
}
