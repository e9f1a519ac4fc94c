package org.rale.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.raft.Node.node;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which appends are accepted, and what they truncate and commit. */
class AppendCasesTest {
  private static final int LEADER = 2;

  /** Node 1 of three, which remembers what it applied. */
  private static Node.Disk follower() {
    return node(1, 1, 2, 3).settings(Node.settings(1).withMemory(1 << 12, 1 << 12)).term(3);
  }

  /** Whether an append of entries with these terms, written {@code 2 2 3}, is accepted. */
  private static boolean takes(Node node, long prev, long prevTerm, long commit, String terms) {
    List<Entry> entries = new ArrayList<>();
    for (String term : terms.isEmpty() ? new String[0] : terms.split(" ")) {
      entries.add(Node.entry(prev + entries.size() + 1, Long.parseLong(term)));
    }
    Message request =
        new Message.AppendRequest(node.raft().term(), 1, prev, prevTerm, commit, entries);
    List<Message.AppendResponse> answers =
        Node.messages(node.receive(LEADER, request), Message.AppendResponse.class);
    node.sync();
    assertThat(answers).hasSize(1);
    return answers.get(0).accepted();
  }

  /** The terms of its entries, written the same way. */
  private static String log(Node node) {
    return LongStream.rangeClosed(1, node.status().lastIndex())
        .mapToObj(index -> Long.toString(node.raft().termAt(index)))
        .collect(Collectors.joining(" "));
  }

  /** Raft paper, figure 2, AppendEntries: what becomes of the log 1 2. */
  @ParameterizedTest(name = "behind {0} of term {1}, commit {2}, entries {3}")
  @CsvSource(
      textBlock =
          """
          # behind, its term, commit, entries, accepted, log, committed
          2, 3, 3, '',    false, 1 2,     0
          3, 3, 3, '',    false, 1 2,     0
          1, 1, 1, '',    true,  1 2,     1
          0, 0, 1, '3',   true,  3,       1
          2, 2, 3, '3 3', true,  1 2 3 3, 3
          2, 2, 4, '3',   true,  1 2 3,   3
          1, 1, 4, '2',   true,  1 2,     2
          1, 1, 3, '',    true,  1 2,     1
          1, 1, 3, '2',   true,  1 2,     2
          2, 2, 3, '',    true,  1 2,     2
          2, 2, 4, '',    true,  1 2,     2
          """)
  void S_07_appendIsAcceptedOnlyIfPreviousEntryMatches(
      long prev,
      long prevTerm,
      long commit,
      String entries,
      boolean accepted,
      String log,
      long committed) {
    Node node = follower().log(1, 2).following(LEADER);
    assertThat(takes(node, prev, prevTerm, commit, entries)).isEqualTo(accepted);
    assertThat(log(node)).isEqualTo(log);
    assertThat(node.status().commitIndex()).isEqualTo(committed);
  }

  @Test
  void S_07_appendsThatOverlapRepeatAndConflictCutTheLogOnlyAtAConflict() {
    Node node = follower().following(LEADER);
    assertThat(takes(node, 0, 0, 1, "")).isTrue();
    assertThat(takes(node, 0, 0, 1, "1")).isTrue();
    assertThat(takes(node, 1, 1, 1, "1 1 1 1")).isTrue();
    assertThat(takes(node, 1, 1, 1, "1 1 1 1")).isTrue();
    assertThat(takes(node, 2, 1, 3, "1")).isTrue();
    assertThat(log(node)).as("a short one cuts nothing").isEqualTo("1 1 1 1 1");

    assertThat(takes(node, 3, 1, 3, "2")).isTrue();
    assertThat(log(node)).isEqualTo("1 1 1 2");
    assertThat(takes(node, 2000, 1, 3, "")).isFalse();
    assertThat(takes(node, 3, 1, 3, "2 2 2")).isTrue();
    assertThat(takes(node, 4, 2, 3, "3")).isTrue();
    assertThat(log(node)).isEqualTo("1 1 1 2 3");
  }

  @Test
  void aHeartbeatRaisesTheCommitIndexAndALateOneDoesNotLowerIt() {
    Node node = follower().log(1, 2, 3).following(LEADER);
    takes(node, 3, 3, 2, "");
    assertThat(node.status().commitIndex()).isEqualTo(2);
    node.receive(LEADER, new Message.Heartbeat(3, 3, 0, 2));
    assertThat(node.status().commitIndex()).isEqualTo(3);
    node.receive(LEADER, new Message.Heartbeat(3, 1, 0, 1));
    assertThat(node.status().commitIndex()).isEqualTo(3);
  }
}
