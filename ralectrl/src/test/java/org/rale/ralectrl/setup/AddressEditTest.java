package org.rale.ralectrl.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.client.config.NodeProcess;

class AddressEditTest {
  private static final NodeFile NODE =
      new NodeFile(2, "b", "10.0.0.2", null, 7400, 7401, 0, Path.of("data"));

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "node_ip = 10.0.0.2 # mine|node_ip = 10.1.0.2 # mine",
        "`bind_ip = ::\nexternal_ip = 10.0.0.2`|`bind_ip = ::\nexternal_ip = 10.1.0.2`",
        "NODE_IP='10.0.0.2'|NODE_IP=10.1.0.2",
        "node_ip = ${ADDRESS}|node_ip = 10.1.0.2",
        "`\uFEFFnode_ip = \\\n  10.0.0.2`|\uFEFFnode_ip = 10.1.0.2",
        "#node_ip = 10.0.0.2|`#node_ip = 10.0.0.2\nnode_ip = 10.1.0.2\n`"
      })
  void editChangesOnlyTheAddressValue(String text, String edited) {
    assertThat(AddressEdit.apply(text, NODE, NODE.withAddresses("10.1.0.2", null)))
        .isEqualTo(edited);
  }

  @Test
  void ownMemberEntryAndListenAddressesAreUpdatedToo() {
    String text =
        """
        node_ip = %1$s
        bind_ip = %1$s
        http_ip = %1$s
        cluster_members = 12:b:10.0.0.2:1:2, \\
          2:b:%2$s:7400:7401, 3:c:10.0.0.22:7400:7401
        """;
    assertThat(
            AddressEdit.apply(
                text.formatted("10.0.0.2", "10.0.0.2"),
                NODE.withAddresses("10.0.0.2", "10.0.0.2"),
                NODE.withAddresses("fd00::2", "fd00::2")))
        .isEqualTo(text.formatted("fd00::2", "[fd00::2]"));
  }

  @Test
  void loopbackHttpIpIsKeptWhenNodeMovesToANetworkAddress() {
    assertThat(
            AddressEdit.apply("http_ip = 127.0.0.1\n", NODE.withAddresses("127.0.0.1", null), NODE))
        .isEqualTo("http_ip = 127.0.0.1\nnode_ip = 10.0.0.2\n");
  }

  @ParameterizedTest
  @CsvSource({"--pid-file p", "--pid-file=p", "-p p", "-dp p", "-pp"})
  void pidFileAndDaemonOptionsAreParsedFromTheNodesCommandLine(String option) {
    NodeProcess process = new NodeProcess(Path.of("."), List.of((option + " -c f").split(" ")));
    assertThat(process.option("--pid-file", 'p')).isEqualTo("p");
    assertThat(process.isDetached()).isEqualTo(option.startsWith("-d"));
  }

  @Test
  void repeatedVariableHasTheValueThatTheNodeSees(@TempDir Path process) throws Exception {
    Files.writeString(process.resolve("environ"), "RALE_PORT=1\0RALE_PORT=2\0");

    assertThat(new NodeProcess(process, List.of()).environment()).containsEntry("RALE_PORT", "1");
  }
}
