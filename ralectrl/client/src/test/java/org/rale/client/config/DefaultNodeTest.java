package org.rale.client.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.Failure;
import org.rale.request.ErrorCode;

class DefaultNodeTest {
  private final DefaultNode node =
      new DefaultNode(
          new ServerAddress.Unix(Path.of("/run/rale/raled.sock")),
          Path.of("/etc/rale/raled.conf"),
          List.of());

  @Test
  void defaultAddressIsPreferredIfANodeListensThere() throws IOException {
    ServerAddress.Tcp defaultAddress;
    try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      defaultAddress = new ServerAddress.Tcp("127.0.0.1", other.getLocalPort());
      assertThat(node.addressUnlessListening(defaultAddress)).isEqualTo(defaultAddress);
    }
    assertThat(node.addressUnlessListening(defaultAddress)).isEqualTo(node.address());
  }

  @Test
  void uneditedPackageTemplateGivesHintToRunInit(@TempDir Path directory) throws IOException {
    Failure failure =
        Failure.of(3, ErrorCode.NODE_UNREACHABLE, "unreached", List.of(), "Check raled.");
    Path template = Path.of("../../conf/package/raled.conf");
    Path edited = Files.writeString(directory.resolve("raled.conf"), "node_id = 1\n");

    assertThat(
            new DefaultNode(node.address(), template, List.of()).explain(failure, Map.of()).hint())
        .contains("ralectrl INIT");
    assertThat(new DefaultNode(node.address(), edited, List.of()).explain(failure, Map.of()).hint())
        .isEqualTo("Check raled.");
  }
}
