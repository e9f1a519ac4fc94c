package org.rale.ralectrl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.ralectrl.FakeServer.closingAfter;
import static org.rale.ralectrl.FakeServer.failing;
import static org.rale.ralectrl.FakeServer.replying;
import static org.rale.ralectrl.FakeServer.silent;

import java.io.IOException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Retries and failover when a server is unreachable, silent or returns an error. */
class FailoverTest {
  private static final String VALUE =
      "{\"status\":\"ok\",\"key\":\"k\",\"value\":\"v\",\"revision\":1,\"created_revision\":1,"
          + "\"version\":1}";
  private static final String STORED =
      "{\"status\":\"ok\",\"key\":\"k\",\"revision\":1,\"created_revision\":1,\"version\":1}";
  private static final String REMOVED = "{\"status\":\"ok\",\"node_id\":2}";

  @Test
  void nextServerIsTriedIfOneIsUnreachable() throws IOException {
    try (FakeServer second = FakeServer.tcp(replying(VALUE))) {
      ask(FakeServer.closedAddress() + "," + second.address(), "GET", "k").printed("v\n");
    }
  }

  @Test
  void readGoesToTheNextServerIfOneClosesTheConnectionWithoutAnswering() throws IOException {
    try (FakeServer first = FakeServer.tcp(closingAfter(1));
        FakeServer second = FakeServer.tcp(replying(VALUE))) {
      ask(first.address() + "," + second.address(), "GET", "k").printed("v\n");
      assertThat(first.requests()).hasSize(1);
    }
  }

  @Test
  void aServerThatNeverAnswersLeavesTimeForTheNextOne() throws IOException {
    try (FakeServer first = FakeServer.tcp(silent());
        FakeServer second = FakeServer.tcp(replying(VALUE))) {
      ask(first.address() + "," + second.address(), "GET", "k", "-t", "1").printed("v\n");
    }
  }

  @Test
  void nextServerIsTriedIfOneHasNoLeader() throws IOException {
    try (FakeServer first = FakeServer.tcp(failing("NO_LEADER", "no leader is known"));
        FakeServer second = FakeServer.tcp(replying(REMOVED))) {
      ask(first.address() + "," + second.address(), "REMOVE", "2").printed("node 2 removed\n");
    }
  }

  private static FakeServer.Conduct naming(String... servers) {
    return replying(
        "{\"status\":\"error\",\"code\":\"NO_LEADER\",\"message\":\"node 3 hears no leader\","
            + "\"servers\":[\""
            + String.join("\",\"", servers)
            + "\"]}");
  }

  @Test
  void followsRedirectFromServerCutOffFromTheLeader() throws IOException {
    try (FakeServer second = FakeServer.tcp(replying(STORED));
        FakeServer first = FakeServer.tcp(naming("[", second.address()))) {
      ask(first.address(), "PUT", "k", "v").printed("OK\n");
    }
  }

  @Test
  void redirectsTryEachServerOnlyOnce() throws IOException {
    String closed = FakeServer.closedAddress();
    try (FakeServer second = FakeServer.tcp(naming(closed));
        FakeServer first = FakeServer.tcp(naming(second.address(), closed))) {
      Program.Run run = ask(first.address(), "GET", "k");
      assertThat(run.exit()).isEqualTo(3);
      assertThat(run.err()).contains("node 3 hears no leader").contains(closed);
      assertThat(first.requests()).hasSize(1);
      assertThat(second.requests()).hasSize(1);
    }
  }

  @Test
  void S_06_addGoesToAMemberNotToAnEmptiedNodeThatWouldFoundASecondCluster() throws IOException {
    String outside = FakeServer.STATUS.replaceAll("\"cluster_size\":[0-9]+", "\"cluster_size\":0");
    String added = "{\"status\":\"ok\",\"node_id\":2,\"added\":true}";
    try (FakeServer emptied =
            FakeServer.tcp(peer -> {
              while (peer.read() != null) {
                peer.write(outside + "\n");
              }
            });
        FakeServer member = FakeServer.tcp(replying(added))) {
      ask(emptied.address() + "," + member.address(), "ADD", "2", "n2", "127.0.0.1", "1", "2");
      assertThat(emptied.requests()).noneMatch(line -> line.contains("ADD"));
      assertThat(member.requests()).anyMatch(line -> line.contains("ADD"));
    }
  }

  @Test
  void errorListsEveryServerTried() throws IOException {
    String closed = FakeServer.closedAddress();
    try (FakeServer second = FakeServer.tcp(failing("NO_LEADER", "no leader is known"))) {
      ask(closed + "," + second.address(), "GET", "k")
          .failed(
              3,
              """
              ralectrl: error: no leader is known
              ralectrl: detail: %s: connection refused
              ralectrl: detail: %s: no leader is known
              """
                  .formatted(closed, second.address()));
    }
  }

  @Test
  void S_15_retriedWriteKeepsItsClientIdAndSequence() throws IOException {
    try (FakeServer first = FakeServer.tcp(closingAfter(2));
        FakeServer second = FakeServer.tcp(replying(STORED))) {
      ask(first.address() + "," + second.address(), "PUT", "k", "v").printed("OK\n");
      String sent = change(first.requests());
      String again = change(second.requests());
      assertThat(clientId(again)).isEqualTo(clientId(sent)).matches("[0-9a-f]{32}");
      assertThat(sent).contains("\"sequence\":1").doesNotContain("retry");
      assertThat(again).contains("\"sequence\":1").contains("\"retry\":true");
      // The index that STATUS gave on the connection of the first attempt.
      assertThat(again).contains("\"since\":9");
    }
  }

  @Test
  void eachRunUsesANewClientId() throws IOException {
    try (FakeServer server = FakeServer.tcp(replying(STORED))) {
      ask(server.address(), "PUT", "k", "v").printed("OK\n");
      String first = change(server.requests());
      ask(server.address(), "PUT", "k", "v").printed("OK\n");
      String second = server.requests().get(3);
      assertThat(clientId(second)).isNotEqualTo(clientId(first));
    }
  }

  @Test
  void S_15_possiblyAppliedWriteIsReportedAsUnknownOutcome() throws IOException {
    try (FakeServer server = FakeServer.tcp(closingAfter(2))) {
      String note = server.address() + ": the server closed the connection without an answer";
      ask(server.address(), "PUT", "k", "v")
          .failed(
              6,
              """
              ralectrl: error: outcome unknown: the request was sent, and may or may not have been carried out
              ralectrl: detail: %s
              ralectrl: hint: Read the key with GET before you write again.
              """
                  .formatted(note));
      assertThat(server.requests()).hasSize(4);
    }
  }

  @Test
  void S_15_unansweredWriteWhoseRetryIsRefusedIsReportedAsUnknownOutcome() throws IOException {
    try (FakeServer first = FakeServer.tcp(closingAfter(2));
        FakeServer second = FakeServer.tcp(failing("STORE_FULL", "the store is full"))) {
      Program.Run run = ask(first.address() + "," + second.address(), "PUT", "k", "v");
      assertThat(run.exit()).isEqualTo(6);
      assertThat(run.err()).contains("the store is full");
    }
  }

  @Test
  void revisionMismatchOnRetryIsADefiniteOutcome() throws IOException {
    try (FakeServer first = FakeServer.tcp(closingAfter(2));
        FakeServer second =
            FakeServer.tcp(failing("REVISION_MISMATCH", "revision mismatch: at revision 12"))) {
      ask(first.address() + "," + second.address(), "CAS", "k", "3", "v")
          .failed(5, "ralectrl: error: revision mismatch: at revision 12\n");
    }
  }

  @Test
  void writeIsRetriedAfterUnknownOutcome() throws IOException {
    try (FakeServer server =
        FakeServer.tcp(failing("UNKNOWN_OUTCOME", "outcome unknown: lost"), replying(STORED))) {
      ask(server.address(), "DELETE", "k");
      assertThat(server.requests().get(3)).contains("\"retry\":true");
    }
  }

  @Test
  void unansweredRemoveIsNotRetriedAndIsReportedAsUnknownOutcome() throws IOException {
    try (FakeServer first = FakeServer.tcp(closingAfter(2));
        FakeServer second = FakeServer.tcp(replying(REMOVED))) {
      ask(first.address() + "," + second.address(), "REMOVE", "2")
          .failed(
              6,
              """
              ralectrl: error: outcome unknown: the request was sent, and may or may not have been carried out
              ralectrl: detail: %s: the server closed the connection without an answer
              ralectrl: hint: Check with LIST whether the node is a member before you retry.
              """
                  .formatted(first.address()));
      assertThat(second.requests()).isEmpty();
    }
  }

  @Test
  void commandThatIsNeverRetriedIsNotSentToAServerThatHangs() throws IOException {
    try (FakeServer hung = FakeServer.tcp(silent());
        FakeServer second = FakeServer.tcp(replying(REMOVED))) {
      String both = hung.address() + "," + second.address();
      ask(both, "REMOVE", "2", "-t", "3").printed("node 2 removed\n");
      ask(both, "USER", "remove", "app", "-t", "3");
      assertThat(hung.requests()).allMatch(line -> line.matches(".*\"(STATUS|LIST|PING)\".*"));
      assertThat(second.requests()).anyMatch(line -> line.contains("\"app\""));
    }
  }

  @Test
  void serverWithoutALeaderGetsARemovalOnlyIfThereIsNoBetterOne() throws IOException {
    FakeServer.Conduct leaderless =
        peer -> {
          for (String line = peer.read(); line != null; line = peer.read()) {
            String status = FakeServer.STATUS.replace("}", ",\"state\":\"no_leader\"}");
            peer.write((line.contains("STATUS") ? status : REMOVED) + "\n");
          }
        };
    try (FakeServer first = FakeServer.tcp(leaderless);
        FakeServer second = FakeServer.tcp(replying(REMOVED))) {
      ask(first.address() + "," + second.address(), "REMOVE", "2").printed("node 2 removed\n");
      assertThat(first.requests()).noneMatch(line -> line.contains("REMOVE"));
      ask(first.address() + "," + FakeServer.closedAddress(), "REMOVE", "2")
          .printed("node 2 removed\n");
    }
  }

  @Test
  void undeliveredMembershipChangeGoesToTheNextServer() throws IOException {
    try (FakeServer second = FakeServer.tcp(replying(REMOVED))) {
      ask(FakeServer.closedAddress() + "," + second.address(), "REMOVE", "2")
          .printed("node 2 removed\n");
    }
  }

  @Test
  void unansweredReadTimesOut() throws IOException {
    try (FakeServer server = FakeServer.tcp(silent())) {
      ask(server.address(), "GET", "k", "--timeout", "0.3")
          .failed(
              3,
              """
              ralectrl: error: no answer within 300 ms
              ralectrl: detail: %s: no answer in time
              ralectrl: hint: Increase --timeout, or specify another server with --server.
              """
                  .formatted(server.address()));
    }
  }

  @Test
  void unansweredWriteHasUnknownOutcome() throws IOException {
    try (FakeServer server = FakeServer.tcp(silent())) {
      assertThat(ask(server.address(), "PUT", "k", "v", "--timeout", "0.3").exit()).isEqualTo(6);
    }
  }

  @Test
  void serverTimeoutIsShorterThanClientTimeout() throws IOException {
    try (FakeServer server = FakeServer.tcp(replying(VALUE))) {
      ask(server.address(), "GET", "k", "--timeout", "2").printed("v\n");
      Matcher time = Pattern.compile("\"timeout_ms\":([0-9]+)").matcher(server.requests().get(0));
      assertThat(time.find()).isTrue();
      assertThat(Integer.parseInt(time.group(1))).isBetween(1, 1800);
    }
  }

  @Test
  void overloadRefusalOnConnectIsADefiniteFailure() throws IOException {
    FakeServer.Conduct full =
        peer ->
            peer.write("{\"status\":\"error\",\"code\":\"OVERLOADED\",\"message\":\"too many\"}\n");
    try (FakeServer server = FakeServer.tcp(full)) {
      ask(server.address(), "PUT", "k", "v").failed(1, "ralectrl: error: too many\n");
    }
  }

  @Test
  void replyInAnotherProtocolIsReported() throws IOException {
    try (FakeServer server = FakeServer.tcp(replying("SSH-2.0-OpenSSH"))) {
      Program.Run run = ask(server.address(), "GET", "k");
      assertThat(run.exit()).isEqualTo(3);
      assertThat(run.err())
          .containsOnlyOnce(
              "could not parse the reply: \"SSH-2.0-OpenSSH\" is not RALE's protocol");
    }
  }

  @Test
  void httpPortIsRecognizedAndIsADefiniteFailure() throws IOException {
    FakeServer.Conduct http =
        peer -> {
          while (peer.read() != null) {
            peer.write("HTTP/1.1 400 Bad Request\r\n");
          }
        };
    try (FakeServer server = FakeServer.tcp(http)) {
      for (String command : new String[] {"STATUS", "PUT k v", "REMOVE 2", "USER list"}) {
        Program.Run run = ask(server.address(), command.split(" "));
        assertThat(run.exit()).as(command).isEqualTo(3);
        assertThat(run.err()).containsOnlyOnce("this port speaks HTTP").contains("dstore_port");
      }
    }
  }

  private static Program.Run ask(String servers, String... words) {
    String[] arguments = new String[words.length + 2];
    arguments[0] = "--server";
    arguments[1] = servers;
    System.arraycopy(words, 0, arguments, 2, words.length);
    return new Program().run(arguments);
  }

  private static String change(List<String> requests) {
    return requests.stream().filter(line -> line.contains("\"PUT\"")).findFirst().orElseThrow();
  }

  private static String clientId(String request) {
    Matcher id = Pattern.compile("\"client_id\":\"([^\"]*)\"").matcher(request);
    assertThat(id.find()).isTrue();
    return id.group(1);
  }
}
