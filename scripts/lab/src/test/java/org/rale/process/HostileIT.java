package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The cluster keeps working whatever arrives at its ports. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class HostileIT {
  @TempDir static Path home;
  private static Cluster cluster;
  private static Daemon leader;

  @BeforeAll
  static void form() throws Exception {
    cluster = Cluster.formed(home).whole();
    leader = cluster.leader();
  }

  @AfterAll
  static void end() throws Exception {
    try (Cluster closing = cluster) {
      for (Daemon node : closing.nodes) {
        assertThat(node.isRunning()).isTrue();
        assertThat(node.log()).doesNotContain(" ERROR ");
      }
    }
  }

  private static void assertStillServes(String value) throws IOException {
    assertThat(cluster.node(2).ask("PUT alive " + value)).isEqualTo("OK: " + value);
    assertThat(cluster.node(3).ask("GET alive")).isEqualTo("OK: " + value);
  }

  @Test
  void S_16_aLineOfMoreThan2MiBGetsItsErrorAndTheConnectionIsClosed() throws Exception {
    byte[] piece = new byte[64 * 1024];
    Arrays.fill(piece, (byte) 'x');
    try (Client client = leader.connect()) {
      for (int sent = 0; sent <= 2 << 20; sent += piece.length) {
        client.sendRaw(piece);
      }
      assertThat(client.reply()).startsWith("ERROR: ");
      assertThat(client.isAtEnd()).isTrue();
    }
    assertStillServes("endless");
  }

  @RepeatedTest(5)
  void S_17_keepsServingAfterGarbageOnTheDstorePort(RepetitionInfo repetition) throws Exception {
    Random random = new Random(repetition.getCurrentRepetition());
    for (int i = 0; i < 20; i++) {
      byte[] bytes = new byte[1 + random.nextInt(3000)];
      random.nextBytes(bytes);
      if (i % 2 == 0) {
        // A peer's preamble, followed by a frame of an absurd length.
        byte[] preamble = {(byte) 0x8E, 'R', 'A', 'L', 'E', 1, 1, (byte) 0xFF, -1, -1, -1};
        System.arraycopy(preamble, 0, bytes, 0, Math.min(preamble.length, bytes.length));
      }
      try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), leader.dstorePort)) {
        socket.getOutputStream().write(bytes);
      }
    }
    assertStillServes("garbage");
  }

  @Test
  void S_17_badUtf8NulAndDeepNestingGetAnErrorEachAndTheConnectionStays() throws Exception {
    try (Client client = leader.connect()) {
      client.sendRaw("PUT k \0\n".getBytes(StandardCharsets.UTF_8));
      assertThat(client.reply()).startsWith("ERROR: ");
      client.sendRaw(new byte[] {'P', 'U', 'T', ' ', 'k', ' ', (byte) 0xC3, '\n'});
      assertThat(client.reply()).startsWith("ERROR: ");
      assertThat(client.ask("{\"command\":" + "[".repeat(100_000)))
          .contains("\"code\":\"BAD_REQUEST\"");
      assertThat(client.ask("PING")).isEqualTo("OK: PONG");
    }
  }

  @Test
  void S_16_connectionsStalledMidLineDoNotBlockOtherClients() throws Exception {
    List<Client> slow = new ArrayList<>();
    try {
      for (int i = 0; i < 300; i++) {
        Client client = leader.connect();
        slow.add(client);
        client.sendRaw("PUT slow".getBytes(StandardCharsets.UTF_8));
      }
      assertStillServes("slow");
      Client last = slow.get(slow.size() - 1);
      last.sendRaw(" done\n".getBytes(StandardCharsets.UTF_8));
      assertThat(last.reply()).isEqualTo("OK: done");
    } finally {
      for (Client client : slow) {
        client.close();
      }
    }
  }

  @Test
  void S_17_randomDatagramsDoNotCorruptTheTerm() throws Exception {
    String term = leader.status().get("term");
    Random random = new Random(18);
    try (DatagramSocket socket = new DatagramSocket()) {
      for (int i = 0; i < 2000; i++) {
        byte[] bytes = new byte[random.nextInt(600)];
        random.nextBytes(bytes);
        if (i % 2 == 0 && bytes.length > 4) {
          System.arraycopy(new byte[] {(byte) 0x8E, 'R', 'D', 1}, 0, bytes, 0, 4);
        }
        Daemon node = cluster.nodes.get(i % 3);
        socket.send(
            new DatagramPacket(
                bytes, bytes.length, InetAddress.getLoopbackAddress(), node.ralePort));
      }
    }
    assertStillServes("datagrams");
    // A busy machine may cause a few elections, but a term from a random datagram would be huge.
    assertThat(Long.parseLong(leader.status().get("term")))
        .isBetween(Long.parseLong(term), Long.parseLong(term) + 10);
  }
}
