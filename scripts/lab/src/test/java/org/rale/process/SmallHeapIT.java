package org.rale.process;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The memory of clients is part of the node's budget. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("release")
class SmallHeapIT {
  @TempDir Path home;

  private static void found(Daemon node, int heapMb) throws IOException {
    node.http().heap(heapMb).set("communication_timeout", "30").start();
    assertThat(node.ask("ADD " + node.words())).isEqualTo("OK: node 1 added");
  }

  private static void fill(Daemon node, int keys) throws IOException {
    for (int i = 0; i < keys; i++) {
      assertThat(node.ask("PUT k" + i + " " + "v".repeat(100_000))).startsWith("OK");
    }
  }

  @Test
  void S_16_slowRangeReaderIsDisconnectedWhenNewerWritesNeedTheMemory() throws Exception {
    try (Daemon node = new Daemon(home, 1)) {
      found(node, 128);
      fill(node, 250);
      URI address = URI.create("http://" + node.httpAddress());
      try (Socket reader = new Socket(address.getHost(), address.getPort())) {
        String range = "{\"key\":\"aw==\",\"range_end\":\"bA==\"}";
        String head =
            "POST /v3/kv/range HTTP/1.0\r\nContent-Length: " + range.length() + "\r\n\r\n";
        long began = System.nanoTime();
        reader.getOutputStream().write((head + range).getBytes(US_ASCII));
        assertThat(reader.getInputStream().readNBytes(12)).asString().endsWith("200");

        fill(node, 250);
        fill(node, 250);

        // After 30 s without progress, a reader is disconnected for that reason instead.
        String reason = "newer data needs the memory";
        assumeTrue(
            node.log().contains(reason)
                || Duration.ofNanos(System.nanoTime() - began).toSeconds() < 30,
            "the machine is too slow to overwrite the rows in time");
        Until.holds("the reader is dropped", () -> node.log().contains(reason));
      }
    }
  }

  @Test
  void S_16_overfullNodeRefusesLargeRequestsButAllowsDeletes() throws Exception {
    try (Daemon node = new Daemon(home, 1)) {
      found(node, 256);
      fill(node, 440);
      node.kill9();
      node.heap(64).start();

      assertThat(node.ask("PUT long " + "v".repeat(1 << 20))).contains("no memory for this one");

      assertThat(node.ask("DELETE k0")).isEqualTo("OK: deleted 1");
    }
  }
}
