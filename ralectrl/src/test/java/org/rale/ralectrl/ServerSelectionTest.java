package org.rale.ralectrl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.client.config.DefaultNode;
import org.rale.client.connection.ServerAddress;

/** The ways to select the server, and their precedence. */
class ServerSelectionTest {
  private static final FakeServer.Conduct PONG =
      FakeServer.replying("{\"status\":\"ok\",\"message\":\"PONG\"}");

  @TempDir Path directory;
  private FakeServer tcp;
  private FakeServer unix;
  private Path socket;

  @BeforeEach
  void listen() throws IOException {
    socket = directory.resolve("n.sock");
    tcp = FakeServer.tcp(PONG);
    unix = FakeServer.unix(socket, PONG);
  }

  @AfterEach
  void close() throws IOException {
    tcp.close();
    unix.close();
  }

  @Test
  void serverOptionSelectsTheNode() {
    new Program().run("--server", tcp.address(), "PING").printed("PONG\n");
    new Program().run("PING", "-s", "localhost:" + tcp.port()).printed("PONG\n");
  }

  @Test
  void hostAndPortOptionsSelectTheNode() {
    new Program()
        .run("--host", "127.0.0.1", "--port", String.valueOf(tcp.port()), "PING")
        .printed("PONG\n");
    new Program().run("-p", String.valueOf(tcp.port()), "PING").printed("PONG\n");
    new Program().run("PING", "-H", "localhost", "-p" + tcp.port()).printed("PONG\n");
  }

  @Test
  void socketOptionSelectsTheNode() {
    new Program().run("--socket", socket.toString(), "PING").printed("PONG\n");
    assertThat(unix.requests()).hasSize(1);
  }

  @Test
  void socketPathIsReadFromTheConfiguration() throws IOException {
    Path config = directory.resolve("raled.conf");
    Files.writeString(
        config, "# a node\nrale_port = 1\ncommunication_socket = \"${DIR:/none}/n.sock\" # here\n");
    new Program()
        .with("DIR", directory.toString())
        .run("PING", "--config", config.toString())
        .printed("PONG\n");
    Files.writeString(config, "Socket_Path = /none\n");
    new Program()
        .with("RALE_COMMUNICATION_SOCKET", socket.toString())
        .run("-c", config.toString(), "PING")
        .printed("PONG\n");
  }

  @Test
  void defaultSocketPathIsDerivedFromRalePort() throws IOException {
    Path config = directory.resolve("raled.conf");
    Files.writeString(config, "rale_port = 65432\n");
    new Program()
        .run("--config", config.toString(), "PING")
        .failed(
            3,
            """
            ralectrl: error: no server could be reached
            ralectrl: detail: /tmp/rale_65432.sock: no such socket
            ralectrl: hint: Check that raled is running there, or specify another server with --server, --socket or --config.
            """);
  }

  @Test
  void serverVariableSelectsTheNode() {
    new Program().with("RALE_SERVER", tcp.address()).run("PING").printed("PONG\n");
  }

  @Test
  void optionOverridesEnvironmentVariable() throws IOException {
    new Program()
        .with("RALE_SERVER", FakeServer.closedAddress())
        .run("PING", "--socket", socket.toString())
        .printed("PONG\n");
  }

  @Test
  void optionAfterTheCommandOverridesOneBeforeIt() throws IOException {
    new Program()
        .run("--server", FakeServer.closedAddress(), "PING", "--socket", socket.toString())
        .printed("PONG\n");
  }

  @Test
  void defaultsToTheNodeInTheConfigurationFile() throws IOException {
    configure("communication_socket = %s\ndstore_port = 1\n".formatted(socket));
    atHome().run("PING").printed("PONG\n");
    assertThat(unix.requests()).hasSize(1);
    atHome().with("RALE_SERVER", tcp.address()).run("PING").printed("PONG\n");
    assertThat(tcp.requests()).hasSize(1);
  }

  @Test
  void fallsBackToTheConfiguredPortWithoutASocket() throws IOException {
    configure("socket_path = /none\nnode_ip =\ndstore_port = %d\n".formatted(tcp.port()));
    atHome().run("PING").printed("PONG\n");
    configure("socket_path = /none\nbind_ip = ::\ndstore_port = %d\n".formatted(tcp.port()));
    atHome().run("PING").printed("PONG\n");
    assertThat(tcp.requests()).hasSize(2);
  }

  @Test
  void errorListsEveryAddressTried() throws IOException {
    String closed = FakeServer.closedAddress();
    String port = closed.substring(closed.indexOf(':') + 1);
    Path file =
        configure("socket_path = /none\nnode_ip = 127.0.0.1\ndstore_port = %s\n".formatted(port));
    atHome()
        .run("PING")
        .failed(
            3,
            """
            ralectrl: error: no server could be reached
            ralectrl: detail: %s: connection refused
            ralectrl: detail: /none: no such socket
            ralectrl: detail: These addresses come from %s.
            ralectrl: hint: Check that raled is running there, or specify another server with --server, --socket or --config.
            """
                .formatted(closed, file));
  }

  @Test
  void invalidDefaultConfigurationFallsBackToTheDefaultAddress() throws IOException {
    Path file = configure("nonsense\n");
    assumeThat(Path.of("/etc/rale/raled.conf")).doesNotExist();
    DefaultNode node = DefaultNode.find(Map.of("HOME", directory.toString()));
    assertThat(node.address()).isEqualTo(new ServerAddress.Tcp("127.0.0.1", 7401));
    assertThat(node.notes())
        .singleElement()
        .asString()
        .contains(file + ":1: this line is not a setting");
  }

  /** Writes the configuration that belongs to the user of {@link #atHome}. */
  private Path configure(String text) throws IOException {
    Path file = directory.resolve(".config/rale/raled.conf");
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }

  private Program atHome() {
    return new Program().with("HOME", directory.toString());
  }

  @Test
  void blankServerVariableIsIgnored() throws IOException {
    configure("socket_path = %s\n".formatted(socket));
    atHome().with("RALE_SERVER", " ").run("PING").printed("PONG\n");
  }

  @Test
  void serverAndPortOptionsConflict() {
    new Program()
        .run("PING", "--server", "a", "--port", "1")
        .failed(
            2,
            """
            ralectrl: error: --server and --port cannot be used together
            ralectrl: hint: Use only one of these options.
            """);
  }

  @Test
  void ipv6AddressIsAccepted() throws IOException {
    InetAddress loopback = InetAddress.getAllByName("::1")[0];
    assumeThat(NetworkInterface.getByInetAddress(loopback)).isNotNull();
    try (FakeServer server = FakeServer.tcp(loopback, PONG)) {
      new Program().run("-s", "[::1]:" + server.port(), "PING").printed("PONG\n");
      new Program().run("-H", "::1", "-p", String.valueOf(server.port()), "PING").printed("PONG\n");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "::1:7401|an IPv6 address must be in brackets",
        "[::1|the bracket is not closed",
        "[::1]7401|only a port can follow the bracket",
        "a:b|the port must be a number from 1 to 65535",
        "a:0|the port must be a number from 1 to 65535",
        "a:65536|the port must be a number from 1 to 65535",
        ":7401|the host is missing",
        "https://a:7401|use --tls-ca-file instead of https://",
        "http://a:7401/v1|a scheme or path is not allowed"
      })
  void invalidServerAddressIsAUsageError(String server, String why) {
    new Program()
        .run("PING", "--server", server)
        .failed(
            2,
            """
            ralectrl: error: --server: "%s" is not a valid server address: %s
            ralectrl: hint: Write HOST:PORT[,HOST:PORT...], for example 10.0.0.1:7401 or [::1]:7401.
            """
                .formatted(server, why));
  }

  @Test
  void unknownHostExitsWith3() {
    Program.Run run = new Program().run("PING", "--host", "no-such-host.invalid");
    assertThat(run.exit()).isEqualTo(3);
    assertThat(run.err()).contains("no-such-host.invalid:7401: unknown host name");
  }

  @Test
  void missingConfigurationFileIsAUsageError() {
    Path config = directory.resolve("none.conf");
    new Program()
        .run("STATUS", "--config", config.toString())
        .failed(
            2,
            "ralectrl: error: %s: no such file\n".formatted(config)
                + "ralectrl: hint: Specify the configuration file with --config.\n");
  }

  @Test
  void malformedConfigurationFileIsAUsageError() throws IOException {
    Path config = Files.writeString(directory.resolve("raled.conf"), "a = 1\nnonsense\n");
    new Program()
        .run("STATUS", "--config", config.toString())
        .failed(
            2,
            """
            ralectrl: error: %s:2: this line is not a setting: "nonsense"
            ralectrl: detail: Expected: key = value, or a comment after '#'.
            """
                .formatted(config));
  }

  @Test
  void urlIsAcceptedAsAddressOfTheDstorePort() throws IOException {
    try (FakeServer server =
        FakeServer.tcp(FakeServer.replying("{\"status\":\"ok\",\"message\":\"PONG\"}"))) {
      new Program().run("-s", "http://" + server.address() + "/", "PING").printed("PONG\n");
    }
    assertThat(new Program().run("-s", "http://" + FakeServer.closedAddress(), "PING").err())
        .contains("dstore_port");
  }
}
