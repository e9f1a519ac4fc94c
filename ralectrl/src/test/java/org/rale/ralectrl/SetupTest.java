package org.rale.ralectrl;

import static java.nio.charset.StandardCharsets.UTF_16;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.StoreNodes;
import org.rale.process.Ports;
import org.rale.ralectrl.setup.Machine;
import org.rale.ralectrl.setup.NodeFile;
import org.rale.ralectrl.setup.NodeFile.Author;
import org.rale.tls.JoinToken;

/** What INIT and JOIN refuse before they start a node. */
class SetupTest {
  private static final Path RALED = Path.of("../scripts/raled").toAbsolutePath();

  @TempDir private Path directory;
  private Path config;

  @BeforeEach
  void nameTheFile() {
    config = directory.resolve("n.conf");
  }

  private Program.Run run(String... words) {
    return new Program()
        .with("RALED", RALED.toString())
        .run(
            Stream.concat(Stream.of("--config", config.toString()), Stream.of(words))
                .toArray(String[]::new));
  }

  private static String token(int port) {
    return new JoinToken(
            "00".repeat(20),
            "11".repeat(16),
            List.of(InetSocketAddress.createUnresolved("127.0.0.1", port)))
        .text();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "INIT --address 0.0.0.0|invalid value for --address",
        "INIT --address 127.0.0.1:7401|without a port",
        "INIT --address 127.0.0.1 --name a.b|invalid value for --name",
        "INIT --address 127.0.0.1 --rale-port 0|invalid value for --rale-port",
        "INIT --ttl 0|invalid value for --ttl",
        "JOIN|expected 1 TOKEN",
        "JOIN rale1abc|incomplete or mistyped",
        "JOIN @/nonexistent|/nonexistent"
      })
  void invalidInitOrJoinArgumentsExitWith2AndWriteNoFiles(String line, String message) {
    Program.Run run = run(line.split(" "));
    assertThat(run.err()).contains(message);
    assertThat(run.exit()).isEqualTo(2);
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void initAndJoinRefuseToOverwriteEditedConfiguration() throws Exception {
    Files.writeString(config, "node_id = 7\n");
    assertThat(run("INIT").err()).contains("has been edited");
    assertThat(run("JOIN", token(Ports.free())).err()).contains("has been edited");
    assertThat(config).hasContent("node_id = 7");
    assertThat(directory.toFile().list()).containsExactly("n.conf");
  }

  @Test
  void initAndJoinRefuseToOverwriteExistingData() throws Exception {
    Path data =
        Files.writeString(
            Files.createDirectories(directory.resolve("n/data")).resolve("cluster.db"), "rows");
    assertThat(run("INIT").err()).contains("already exists");
    assertThat(run("JOIN", token(Ports.free())).err()).contains("already exists");
    assertThat(data).hasContent("rows");
    assertThat(config).doesNotExist();
  }

  @Test
  void initWithPortInUseNamesTheOptionAndWritesNothing() throws Exception {
    try (ServerSocket taken = new ServerSocket(Ports.free(), 1, InetAddress.getLoopbackAddress())) {
      assertThat(
              run(
                      "INIT",
                      "--address=127.0.0.1",
                      "--rale-port=" + Ports.free(),
                      "--dstore-port=" + taken.getLocalPort())
                  .err())
          .contains("is in use", "--dstore-port");
    }
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void tokenFileInUtf16IsRefusedWithItsConversion() throws Exception {
    Path file = Files.writeString(directory.resolve("token"), token(Ports.free()), UTF_16);
    Program.Run run = run("JOIN", "@" + file);
    assertThat(run.err()).contains(file + ": the file is not UTF-8 text", "iconv -f UTF-16");
    assertThat(run.exit()).isEqualTo(2);
  }

  @Test
  void tokenFileMayHaveByteOrderMarkAndLineBreaks() throws Exception {
    int server = Ports.free();
    String token = token(server);
    Path file =
        Files.writeString(
            directory.resolve("token"),
            "\uFEFF  ralectrl JOIN "
                + token.substring(0, 30)
                + "\r\n"
                + token.substring(30)
                + "\r\n");
    Program.Run run =
        run("JOIN", "@" + file, "--rale-port=" + Ports.free(), "--dstore-port=" + Ports.free());
    assertThat(run.err())
        .contains("127.0.0.1:" + server + ": connection refused")
        .doesNotContain(token);
    assertThat(run.exit()).isEqualTo(3);
  }

  @Test
  void tokenFileMayHoldTheCommandThatInitPrints() throws Exception {
    int server = Ports.free();
    Path file =
        Files.writeString(
            directory.resolve("token"), "  " + StoreNodes.joinCommand(token(server), ""));
    Program.Run run =
        run("JOIN", "@" + file, "--rale-port=" + Ports.free(), "--dstore-port=" + Ports.free());
    assertThat(run.err()).contains("127.0.0.1:" + server + ": connection refused");
  }

  @Test
  void tokenMayBeSplitByASpace() throws Exception {
    int server = Ports.free();
    String token = token(server);
    Program.Run run =
        run(
            "JOIN",
            token.substring(0, 30),
            token.substring(30),
            "--rale-port=" + Ports.free(),
            "--dstore-port=" + Ports.free());
    assertThat(run.err()).contains("127.0.0.1:" + server + ": connection refused");
  }

  @Test
  void detectsWhetherSetupOrTheUserWroteTheConfiguration() throws Exception {
    Path bin = Files.createDirectories(directory.resolve("bin"));
    Machine machine =
        Machine.of(config, Map.of(), Files.createFile(bin.resolve("raled")), Duration.ZERO);
    Files.writeString(
        Files.createDirectories(directory.resolve("share/rale")).resolve("raled.conf"),
        "node_id =\n");
    assertThat(NodeFile.author(machine)).isEqualTo(Author.NOBODY);
    assertThat(authorOf(machine, "node_id =\n")).isEqualTo(Author.NOBODY);
    String former = Files.readString(Path.of("src/test/resources/template-0.8.conf"));
    assertThat(authorOf(machine, former)).isEqualTo(Author.NOBODY);
    assertThat(authorOf(machine, "node_id =\n# mine\n")).isEqualTo(Author.USER);

    new NodeFile(1, "a", "127.0.0.1", null, 1, 2, 0, directory).write(machine);
    assertThat(NodeFile.author(machine)).isEqualTo(Author.SETUP);
    assertThat(authorOf(machine, Files.readString(config) + "# mine\n"))
        .isEqualTo(Author.SETUP_THEN_USER);
  }

  private Author authorOf(Machine machine, String text) throws IOException {
    Files.writeString(config, text);
    return NodeFile.author(machine);
  }
}
