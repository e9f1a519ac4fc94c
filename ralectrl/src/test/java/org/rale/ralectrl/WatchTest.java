package org.rale.ralectrl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.ralectrl.FakeServer.failing;
import static org.rale.ralectrl.FakeServer.replying;

import java.io.IOException;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.ralectrl.FakeServer.Conduct;

/** WATCH and WAIT against scripted servers. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WatchTest {
  private static String put(String key, String value, long revision) {
    return ("{\"event\":\"PUT\",\"key\":\"%s\",\"value\":\"%s\",\"revision\":%d,"
            + "\"created_revision\":%d,\"version\":1}")
        .formatted(key, value, revision, revision);
  }

  private static String delete(String key, long revision) {
    return "{\"event\":\"DELETE\",\"key\":\"%s\",\"revision\":%d}".formatted(key, revision);
  }

  private static String events(long revision, String... events) {
    return "{\"status\":\"ok\",\"events\":[%s],\"revision\":%d}"
        .formatted(String.join(",", events), revision);
  }

  /** Sends these replies, one for each request, and disconnects. */
  private static Conduct saying(String... replies) {
    return peer -> {
      for (String reply : replies) {
        if (peer.read() != null) {
          peer.write(reply + "\n");
        }
      }
    };
  }

  @Test
  void printsALineForEachNewChange() throws IOException {
    try (FakeServer server =
        FakeServer.tcp(
            saying(events(7), events(9, put("a b", "x\\ny", 8), delete("a b", 9)), events(12)))) {
      new Program()
          .run("-s", server.address(), "WATCH", "a", "--count", "2")
          .printed("put 8 \"a b\" \"x\\x0ay\"\ndelete 9 \"a b\"\n");
      assertThat(server.requests().get(0)).contains("\"prefix\":\"a\"").doesNotContain("from");
      assertThat(server.requests().get(1)).contains("\"from\":7");
    }
  }

  @Test
  void longReplyIsPrintedWholeBeforeTheServerIsLost() throws IOException {
    String value = "v".repeat(1_000);
    String[] changes =
        IntStream.range(0, 100)
            .mapToObj(index -> put("k", value, 8 + index))
            .toArray(String[]::new);
    try (FakeServer server = FakeServer.tcp(saying(events(200, changes)), saying())) {
      Program.Run run = new Program().run("-s", server.address(), "--timeout", "2", "WATCH");
      assertThat(run.exit()).isEqualTo(3);
      assertThat(run.out().lines()).hasSize(100).endsWith("put 107 \"k\" \"" + value + "\"");
    }
  }

  @Test
  void countDoesNotSplitTheEventsOfOneRevision() throws IOException {
    String first = put("a", "1", 8);
    String second = delete("b", 8);
    try (FakeServer server = FakeServer.tcp(saying(events(9, first, second, put("c", "2", 9))))) {
      new Program()
          .run("-s", server.address(), "-o", "json", "WATCH", "--from", "3", "--count", "1")
          .printed(first + "\n" + second + "\n");
      assertThat(server.requests().get(0)).contains("\"from\":3");
    }
  }

  @Test
  void resumesOnTheNextServerAtTheLastRevision() throws IOException {
    try (FakeServer first = FakeServer.tcp(saying(events(8, put("a", "1", 8))));
        FakeServer second = FakeServer.tcp(saying(events(11)));
        FakeServer third = FakeServer.tcp(saying(events(12, put("a", "2", 12))))) {
      String all = first.address() + "," + second.address() + "," + third.address();
      new Program()
          .run("-s", all, "WATCH", "--from", "3", "--count", "2")
          .printed("put 8 \"a\" \"1\"\nput 12 \"a\" \"2\"\n");
      assertThat(second.requests().get(0)).contains("\"from\":8");
      assertThat(third.requests().get(0)).contains("\"from\":11");
    }
  }

  /** The reply of a node that learns of no changes, and recommends another. */
  static String cannotTell(String other) {
    return "{\"status\":\"error\",\"code\":\"NO_LEADER\",\"message\":\"cannot tell\","
        + "\"servers\":[\"%s\"]}".formatted(other);
  }

  @Test
  void goesOnAtARecommendedMemberAndReturnsWhenThatIsQuiet() throws IOException {
    try (FakeServer other =
            FakeServer.tcp(saying(events(8, put("a", "1", 8)), events(9), events(9)));
        FakeServer own =
            FakeServer.tcp(
                saying(cannotTell(other.address())),
                saying(events(10), events(11, put("a", "2", 11))))) {
      new Program()
          .run("-s", own.address(), "WATCH", "--from", "3", "--count", "2")
          .printed("put 8 \"a\" \"1\"\nput 11 \"a\" \"2\"\n");
      assertThat(other.requests()).as("a quiet listed server is not left for it").hasSize(2);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "WATCH --from 3,FORBIDDEN",
    "WATCH --from 3,NOT_MEMBER",
    "WATCH-LEADER,FORBIDDEN",
    "WAIT a,FORBIDDEN"
  })
  void refusalOfARecommendedMemberDoesNotHideTheCause(String line, String code) throws IOException {
    try (FakeServer other = FakeServer.tcp(failing(code, "not here"));
        FakeServer own = FakeServer.tcp(replying(cannotTell(other.address())))) {
      Program.Run run = new Program().run(("-t 1 -s " + own.address() + " " + line).split(" "));
      assertThat(other.requests()).isNotEmpty();
      assertThat(run.err()).doesNotContain("error: not here");
      assertThat(run.exit()).isEqualTo(3);
    }
  }

  @Test
  void refusalIsReportedAlthoughTheLastRoundGotNoReply() throws IOException {
    Conduct refusing = saying(cannotTell(FakeServer.closedAddress()));
    try (FakeServer own = FakeServer.tcp(refusing, refusing, FakeServer.silent())) {
      Program.Run run = new Program().run("-t", "1", "-s", own.address(), "WATCH", "--from", "3");
      assertThat(run.err()).startsWith("ralectrl: error: cannot tell");
    }
  }

  @Test
  void electionThatOutlastsTheTimeoutEndsNoWatch() throws IOException {
    String undecided =
        "{\"status\":\"error\",\"code\":\"TIMEOUT\",\"message\":\"not yet\",\"revision\":3}";
    // Each round is followed by a pause of 100 ms.
    Conduct[] conducts = new Conduct[15];
    Arrays.fill(conducts, saying(undecided));
    conducts[14] = saying(events(8, put("a", "1", 8)));
    try (FakeServer server = FakeServer.tcp(conducts);
        FakeServer slow = FakeServer.tcp(failing("TIMEOUT", "time ran out"))) {
      new Program()
          .run("-s", server.address(), "-t", "1", "WATCH", "--from", "3", "--count", "1")
          .printed("put 8 \"a\" \"1\"\n");
      assertThat(new Program().run("-s", slow.address(), "-t", "0.2", "WATCH").exit()).isEqualTo(3);
    }
  }

  @Test
  void oldRevisionFailsOnlyIfNoServerHasIt() throws IOException {
    try (FakeServer first = FakeServer.tcp(failing("REVISION_TOO_OLD", "too old"));
        FakeServer second = FakeServer.tcp(saying(events(8, put("a", "1", 8))))) {
      new Program()
          .run("-s", first.address(), "WATCH", "--from", "3")
          .failed(5, "ralectrl: error: too old\n");
      new Program()
          .run(
              "-s",
              first.address() + "," + second.address(),
              "WATCH",
              "--from",
              "3",
              "--count",
              "1")
          .printed("put 8 \"a\" \"1\"\n");
    }
  }

  /** The first server stays silent for the whole of its time, as one with a quiet key may. */
  @Test
  void timeoutBeginsWhenTheServerIsLost() throws IOException {
    try (FakeServer server =
        FakeServer.tcp(FakeServer.silent(), saying(events(8, put("a", "1", 8))))) {
      new Program()
          .run("-s", server.address(), "-t", "2", "WATCH", "--from", "3", "--count", "1")
          .printed("put 8 \"a\" \"1\"\n");
    }
  }

  @Test
  void serverThatIsBackMustReplySoonSoThatTheNextOutageHasItsOwnTimeout() throws IOException {
    try (FakeServer server =
        FakeServer.tcp(saying(), saying(events(3), events(8, put("a", "1", 8))))) {
      new Program()
          .run("-s", server.address(), "-t", "300", "WATCH", "--from", "3", "--count", "1")
          .printed("put 8 \"a\" \"1\"\n");
      assertThat(server.requests().get(0)).contains("\"timeout_ms\":900}");
      assertThat(server.requests().get(1)).containsPattern("\"timeout_ms\":9\\d{3}}");
    }
  }

  @Test
  void patientWatchDoesNotWaitLongForALostServerWhenTheOtherSaysTooOld() throws IOException {
    try (FakeServer restored = FakeServer.tcp(failing("REVISION_TOO_OLD", "too old"))) {
      String both = FakeServer.closedAddress() + "," + restored.address();
      new Program()
          .run("-s", both, "-t", "300", "WATCH", "--from", "3")
          .failed(5, "ralectrl: error: too old\n");
    }
  }

  @Test
  void waitRetriesUntilItGetsTheValueKeyNotFoundOrItsTimeout() throws IOException {
    String value =
        "{\"status\":\"ok\",\"key\":\"a\",\"value\":\"v\",\"revision\":9,"
            + "\"created_revision\":9,\"version\":1}";
    try (FakeServer server = FakeServer.tcp(replying(value));
        FakeServer late = FakeServer.tcp(failing("TIMEOUT", "not yet"), replying(value));
        FakeServer gone = FakeServer.tcp(failing("KEY_NOT_FOUND", "key not found"))) {
      new Program().run("-s", server.address(), "WAIT", "a").printed("v\n");
      new Program().run("-s", late.address(), "WAIT", "a", "8").printed("v\n");
      assertThat(late.requests()).hasSize(2).allMatch(line -> line.contains("\"revision\":8"));
      new Program()
          .run("-s", gone.address(), "WAIT", "a", "8")
          .failed(4, "ralectrl: error: key not found\n");
    }
    try (FakeServer never = FakeServer.tcp(failing("TIMEOUT", "not yet"))) {
      new Program()
          .run("-s", never.address(), "-t", "0.2", "WAIT", "a")
          .failed(3, "ralectrl: error: not yet\n");
    }
  }

  @Test
  void wrongUsageGivesExitCode2() {
    assertThat(new Program().run("WAIT").exit()).isEqualTo(2);
    assertThat(new Program().run("WAIT", "a", "x").exit()).isEqualTo(2);
    assertThat(new Program().run("WATCH", "--from", "x").exit()).isEqualTo(2);
  }
}
