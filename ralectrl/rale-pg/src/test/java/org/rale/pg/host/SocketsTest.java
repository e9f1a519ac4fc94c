package org.rale.pg.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SocketsTest {
  private static final InetAddress ADDRESS = InetAddress.ofLiteral("127.0.3.9");

  @Test
  void listeningSocketIsFoundAndKeepsOthersFromItsPort() throws IOException {
    int port;
    try (ServerSocket socket = new ServerSocket(0, 1, ADDRESS)) {
      port = socket.getLocalPort();
      assertThat(Sockets.listening(Path.of("/proc/self")))
          .contains(new InetSocketAddress(ADDRESS, port));
      assertThat(Sockets.canBind(ADDRESS, port)).isFalse();
      assertThat(Sockets.canBind(ADDRESS, 0)).isTrue();
    }
    assertThat(Sockets.canBind(ADDRESS, port)).isTrue();
  }

  @Test
  void onlyAProcessThatCanBeReadEntirelyHasSockets(@TempDir Path process) throws IOException {
    assertThat(Sockets.listening(process)).isEmpty();

    Files.createSymbolicLink(
        Files.createDirectory(process.resolve("fd")).resolve("5"), Path.of("socket:[77]"));
    Files.writeString(
        Files.createDirectory(process.resolve("net")).resolve("tcp"),
        """
           0: 00000000:1538 00000000:0000 0A 00000000:00000000 00:00000000 00000000 101 0 77 1
           1: 00000000:1539 00000000:0000 0A 00000000:00000000 00:00000000 00000000 101 0 78 1
        """);
    assertThat(Sockets.listening(process)).as("it has ended").isEmpty();

    Files.createDirectory(process.resolve("cwd"));
    assertThat(Sockets.listening(process))
        .as("without IPv6")
        .containsExactly(new InetSocketAddress(InetAddress.ofLiteral("0.0.0.0"), 5432));

    Files.createDirectory(process.resolve("net/tcp6"));
    assertThat(Sockets.listening(process)).as("with an unreadable table").isEmpty();
  }
}
