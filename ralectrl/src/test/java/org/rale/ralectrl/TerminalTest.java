package org.rale.ralectrl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Extra explanations that are printed only on a terminal. */
class TerminalTest {
  private static Program.Run run(Program program, String command, FakeServer.Conduct conduct)
      throws IOException {
    try (FakeServer server = FakeServer.tcp(conduct)) {
      return program.run((command + " -s " + server.address()).split(" "));
    }
  }

  private static void onlyTerminalSees(String advice, String command, FakeServer.Conduct conduct)
      throws IOException {
    Program.Run person = run(new Program().onTerminal(), command, conduct);
    Program.Run script = run(new Program(), command, conduct);
    assertThat(person.err()).contains(advice);
    assertThat(script.err()).doesNotContain(advice);
    assertThat(person.exit()).isEqualTo(script.exit());
    assertThat(person.out()).isEqualTo(script.out());
  }

  @Test
  void emptyNodeListIsExplainedOnlyOnATerminal() throws IOException {
    onlyTerminalSees(
        "in no cluster", "LIST", FakeServer.replying("{\"status\":\"ok\",\"nodes\":[]}"));
  }

  @Test
  void addAtRemovedNodeSuggestsTheServerOptionOnlyOnATerminal() throws IOException {
    onlyTerminalSees(
        "--server HOST:PORT ADD 1 a h 1 2",
        "ADD 1 a h 1 2",
        FakeServer.failing("NOT_MEMBER", "removed"));
  }

  @Test
  void setOfAKeyNamedLikeASettingHintsAtRaledConfOnlyOnATerminal() throws IOException {
    onlyTerminalSees(
        "raled.conf",
        "SET --key log_level --value error",
        FakeServer.replying(
            "{\"status\":\"ok\",\"key\":\"log_level\",\"revision\":1,\"created_revision\":1,\"version\":1}"));
  }

  @Test
  void statusOnATerminalPrintsTheSummaryLineAndThenOneLinePerField() throws IOException {
    // The fake server answers STATUS by itself, with five fields.
    FakeServer.Conduct status = FakeServer.replying("");
    assertThat(run(new Program().onTerminal(), "STATUS", status).out())
        .startsWith("STATUS: ")
        .hasLineCount(1);
    System.setProperty("rale.terminal.output", "true");
    try {
      assertThat(run(new Program().onTerminal(), "STATUS", status).out())
          .startsWith(run(new Program(), "STATUS", status).out())
          .hasLineCount(6);
      assertThat(run(new Program().onTerminal(), "STATUS --pretty", status).out()).hasLineCount(5);
    } finally {
      System.clearProperty("rale.terminal.output");
    }
  }

  @Test
  void backupIsNeitherWrittenToNorReadFromATerminal() throws Exception {
    System.setProperty("rale.terminal.output", "true");
    System.setProperty("rale.terminal.input", "true");
    try {
      for (String name : List.of("-", "/dev/stdout")) {
        assertThat(new Program().run("BACKUP", "-s", FakeServer.closedAddress(), name).err())
            .contains("is not written to a terminal");
      }
      assertThat(new Program().run("DB", "check", "-").err()).contains("is a terminal");
    } finally {
      System.clearProperty("rale.terminal.output");
      System.clearProperty("rale.terminal.input");
    }
  }
}
