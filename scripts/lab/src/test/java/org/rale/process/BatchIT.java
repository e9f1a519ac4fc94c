package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** ralectrl BATCH against real nodes. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BatchIT {
  @TempDir Path home;

  /** A key's version counts its changes, so a write that is applied twice shows. */
  @Test
  @Tag("release")
  void S_15_noWriteIsLostOrAppliedTwiceWhenTheLeaderIsKilled() throws Exception {
    try (Cluster cluster = Cluster.formed(home).whole()) {
      Daemon leader = cluster.leader();
      String servers =
          cluster.nodes.stream()
              .sorted((one, other) -> Boolean.compare(one != leader, other != leader))
              .map(node -> "127.0.0.1:" + node.dstorePort)
              .collect(Collectors.joining(","));
      String text =
          """
          while [ ! -e enough ]; do echo '{"command":"PUT","key":"k","value":"v"}'; done |
            ralectrl --server %s BATCH
          """;
      try (Script script = new Script(leader, home, text.formatted(servers))) {
        script.awaitOutput("\"version\":100}");
        leader.kill9();
        Files.createFile(home.resolve("enough"));
        assertThat(script.exitCode()).isZero();

        List<String> replies = script.output().lines().toList();
        for (int i = 0; i < replies.size(); i++) {
          assertThat(replies.get(i)).endsWith("\"version\":" + (i + 1) + "}");
        }
        assertThat(cluster.leader().ask("{\"command\":\"GET\",\"key\":\"k\"}"))
            .endsWith("\"version\":" + replies.size() + "}");
      }
    }
  }

  @Test
  void examplesOfTheManualWork() throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/jq")), "needs jq");
    String page = Files.readString(Checkout.ROOT.resolve("docs/store/RALECTRL.md"));
    Matcher blocks = Pattern.compile("(?s)```(?:ba)?sh\n([^`]* BATCH[^`]*)```").matcher(page);
    Files.writeString(
        home.resolve("examples"),
        "ralectrl() { \"$RALECTRL\" --timeout 60 \"$@\"; }\n"
            + blocks.results().map(block -> block.group(1)).collect(Collectors.joining()));
    try (Daemon node = new Daemon(home, 1)) {
      assertThat(node.start().ask("ADD " + node.words())).isEqualTo("OK: node 1 added");
      try (Script script = new Script(node, home, "bash -e examples")) {
        assertThat(script.exitCode()).as(script.output()).isZero();
        assertThat(script.output()).contains("\"key\":\"hosts/web3\"", "\nadded on ");
      }
      try (Script script = new Script(node, home, "ralectrl BATCH <&-")) {
        assertThat(script.exitCode()).isOne();
        assertThat(script.output()).contains("standard input or output failed");
      }
    }
  }
}
