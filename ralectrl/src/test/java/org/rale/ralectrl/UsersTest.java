package org.rale.ralectrl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** USER and ROLE: what they send, and what they print. */
class UsersTest {
  private static final FakeServer.Conduct DONE =
      FakeServer.replying("{\"status\":\"ok\",\"message\":\"it was done\"}");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "USER remove bob --force|\"USER REMOVE\",\"user\":\"bob\",\"force\":true",
        "user grant bob readers|\"USER GRANT\",\"user\":\"bob\",\"role\":\"readers\"",
        "USER revoke bob readers|\"USER"
            + " REVOKE\",\"user\":\"bob\",\"role\":\"readers\",\"force\":false",
        "USER add bob --no-password --role r|\"USER ADD\",\"user\":\"bob\",\"role\":\"r\"",
        "ROLE add readers|\"ROLE ADD\",\"role\":\"readers\"",
        "ROLE remove readers|\"ROLE REMOVE\",\"role\":\"readers\"",
        "ROLE grant r readwrite app/|\"ROLE"
            + " GRANT\",\"role\":\"r\",\"right\":\"readwrite\",\"prefix\":\"app/\"",
        "ROLE revoke r write|\"ROLE REVOKE\",\"role\":\"r\",\"right\":\"write\",\"prefix\":\"\""
      })
  void userAndRoleCommandsSendTheirRequestAndPrintTheReplyMessage(String command, String sent)
      throws IOException {
    try (FakeServer server = FakeServer.tcp(DONE)) {
      run(server, new Program(), command.split(" ")).printed("it was done\n");
      assertThat(server.requests().get(0)).startsWith("{\"command\":" + sent + ",\"timeout_ms\":");
    }
  }

  @Test
  void aPasswordComesFromTheStandardInputOrAFile() throws IOException {
    try (FakeServer server = FakeServer.tcp(DONE)) {
      Program typed = new Program().reading("dark blue\r\n".getBytes(StandardCharsets.UTF_8));
      run(server, typed, "USER", "add", "bob").printed("it was done\n");
      Path file = Files.writeString(directory.resolve("password"), "light green\n");
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
      run(server, new Program(), "USER", "password", "bob", "--keep", "--password-file", "" + file)
          .printed("it was done\n");
      assertThat(server.requests().get(0)).contains("\"password\":\"dark blue\"");
      assertThat(server.requests().get(1)).contains("\"password\":\"light green\",\"keep\":true");
    }
  }

  @TempDir Path directory;

  @Test
  void passwordIsReadCompletelyFromAPipe() throws Exception {
    Path pipe = directory.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", "-m", "600", "" + pipe).start().waitFor()).isZero();
    Process writer = new ProcessBuilder("sh", "-c", "echo secret >\"$0\"", "" + pipe).start();
    try (FakeServer server = FakeServer.tcp(DONE)) {
      assertTimeoutPreemptively(
          Duration.ofSeconds(30),
          () -> run(server, new Program(), "USER", "add", "bob", "--password-file", "" + pipe));
      assertThat(server.requests().get(0)).contains("\"password\":\"secret\"");
    } finally {
      writer.destroy();
    }
  }

  @Test
  void passwordOnStandardInputMustBeUtf8() throws IOException {
    try (FakeServer server = FakeServer.tcp(DONE)) {
      Program wide = new Program().reading("grün\r\n".getBytes(StandardCharsets.UTF_16));
      assertThat(run(server, wide, "USER", "add", "bob").err()).contains("iconv -f UTF-16");
      Program marked = new Program().reading("\uFEFFgrün\r\n".getBytes(StandardCharsets.UTF_8));
      run(server, marked, "USER", "add", "bob").printed("it was done\n");
      Program latin = new Program().reading("grün".getBytes(StandardCharsets.ISO_8859_1));
      assertThat(run(server, latin, "USER", "add", "bob").err()).contains("not UTF-8");
      assertThat(server.requests()).singleElement().asString().contains("\"password\":\"grün\"");
    }
  }

  @Test
  void passwordAsArgumentIsRefused() throws IOException {
    try (FakeServer server = FakeServer.tcp(DONE)) {
      run(server, new Program(), "USER", "add", "bob", "secret")
          .failed(
              2,
              """
              ralectrl: error: USER: expected NAME after add, got 2
              ralectrl: hint: Try "ralectrl HELP USER".
              """);
      assertThat(server.requests()).isEmpty();
    }
  }

  @Test
  void userListAndRoleListArePrintedAsTables() throws IOException {
    String users =
        "{\"status\":\"ok\",\"users\":[{\"user\":\"app\",\"password\":true,\"roles\":[\"r\",\"w\"]},"
            + "{\"user\":\"bob\",\"password\":false,\"roles\":[]}]}";
    String roles =
        "{\"status\":\"ok\",\"roles\":[{\"role\":\"r\",\"rights\":[{\"right\":\"read\",\"prefix\":\"a/\"},"
            + "{\"right\":\"write\",\"prefix\":\"\"}]},{\"role\":\"none\",\"rights\":[]}]}";
    try (FakeServer server =
        FakeServer.tcp(
            FakeServer.replying(users), FakeServer.replying(roles), FakeServer.replying(users))) {
      run(server, new Program(), "USER", "list")
          .printed(
              """
              user  password  roles
              app   yes       r, w
              bob   no        -
              """);
      run(server, new Program(), "ROLE", "list")
          .printed(
              """
              role  right  prefix
              r     read   "a/"
              r     write  all keys
              none  none   -
              """);
      run(server, new Program(), "USER", "list", "-o", "json").printed(users + "\n");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aChangeWithoutAValidReplyIsNotSentAgain(boolean garbled) throws IOException {
    try (FakeServer server =
        FakeServer.tcp(peer -> {
          peer.read();
          peer.write("{\"status\":\"ok\"}\n");
          (garbled ? FakeServer.replying("{") : FakeServer.closingAfter(1)).serve(peer);
        })) {
      String twice = server.address() + "," + server.address();
      Program.Run run = new Program().run("ROLE", "add", "r", "--server", twice);
      assertThat(run.exit()).isEqualTo(6);
      assertThat(run.err()).contains("Check the result with USER list and ROLE list.");
      assertThat(server.requests()).hasSize(2).first().asString().contains("PING");
    }
  }

  private static Program.Run run(FakeServer server, Program program, String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.add("--server=" + server.address());
    return program.run(all.toArray(String[]::new));
  }
}
