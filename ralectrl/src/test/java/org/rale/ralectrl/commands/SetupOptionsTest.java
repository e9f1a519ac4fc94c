package org.rale.ralectrl.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.client.syntax.ParsedArguments;
import org.rale.ralectrl.setup.NodeFile;

class SetupOptionsTest {
  private static final List<String> TWO = List.of("10.0.0.1", "172.17.0.1");

  private static String address(List<String> candidates, boolean terminal, String typed)
      throws Exception {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    CommandContext context =
        CommandContext.of(
            new GlobalOptions(ParsedArguments.NONE, ParsedArguments.NONE),
            Map.of(),
            new ByteArrayInputStream(typed.getBytes(UTF_8)),
            new Output(out, out, Output.Format.TEXT),
            terminal);
    return new SetupOptions(ParsedArguments.NONE).address(candidates, terminal, context);
  }

  @Test
  void promptsForAnAddressOnlyIfTheMachineHasSeveral() throws Exception {
    assertThat(address(List.of("10.0.0.1"), true, "10.0.0.2\n")).isEqualTo("10.0.0.1");
    assertThat(address(TWO, true, " 172.17.0.1\r\n")).isEqualTo("172.17.0.1");
  }

  @Test
  void ambiguousAddressWithoutATerminalFailsAndListsTheChoices() {
    assertThatThrownBy(() -> address(TWO, false, "10.0.0.1\n"))
        .hasMessageContaining("10.0.0.1, 172.17.0.1")
        .isInstanceOfSatisfying(Failure.class, e -> assertThat(e.hint()).contains("--address"));
  }

  @Test
  void anotherHttpPortIsChosenAndReportedIf2379IsInUse() {
    assertThat(SetupOptions.httpPort(port -> true)).isEqualTo(2379);
    int port = SetupOptions.httpPort(each -> each != 2379 && each != 7402);
    NodeFile node = new NodeFile(1, "a", "10.0.0.1", null, 7400, 7401, port, Path.of("data"));
    assertThat(new SetupOptions(ParsedArguments.NONE).httpNote(node))
        .contains("2379 is in use", "127.0.0.1:7403");
  }
}
