package org.rale.ralectrl.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.ralectrl.client.ServerAddress;

class DefaultNodeTest {
  private final DefaultNode node =
      new DefaultNode(
          new ServerAddress.Unix(Path.of("/run/rale/raled.sock")),
          Path.of("/etc/rale/raled.conf"),
          List.of());

  @Test
  void aNodeAtTheUsualAddressIsAskedBeforeThatOfAConfiguration() throws IOException {
    ServerAddress.Tcp defaultAddress;
    try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      defaultAddress = new ServerAddress.Tcp("127.0.0.1", other.getLocalPort());
      assertThat(node.addressUnlessListening(defaultAddress)).isEqualTo(defaultAddress);
    }
    assertThat(node.addressUnlessListening(defaultAddress)).isEqualTo(node.address());
  }
}
