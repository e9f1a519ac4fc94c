package org.rale.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The manual's examples for the shell, verbatim. They need OpenBSD's nc. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ShellIT {
  private static final Path COMMANDS = Checkout.ROOT.resolve("docs/store/RALECTRL.md");
  private static final Path FUNCTION = Checkout.ROOT.resolve("docs/store/PROTOCOL.md");

  @TempDir static Path home;

  /** The exit code and output of a script. */
  private record Ended(int exitCode, String output) {}

  private static String function() throws Exception {
    String text = Files.readString(FUNCTION);
    int from = text.indexOf("rale_tcp() ");
    return text.substring(from, text.indexOf("\n}\n", from) + 3);
  }

  /** The function with its extension for TLS. */
  private static String functionWithTls() throws Exception {
    String text = Files.readString(FUNCTION);
    int from = text.lastIndexOf("rale_tcp() ");
    return function() + text.substring(from, text.indexOf("\n}\n", from) + 3);
  }

  private static Ended sh(String script) throws Exception {
    Process process = new ProcessBuilder("sh", "-c", script).redirectErrorStream(true).start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Ended(process.waitFor(), output);
  }

  @Test
  void shellFunctionWorksOverTcpAndTheControlSocket() throws Exception {
    assumeTrue(sh("nc -h 2>&1 | grep -q OpenBSD").exitCode() == 0, "nc of OpenBSD is here");
    String function = function();
    try (Daemon node = new Daemon(Files.createTempDirectory(home, "d"), 1).start()) {
      assertThat(node.ask("ADD " + node.words())).isEqualTo("OK: node 1 added");
      String rale = function + "RALE_PORT=" + node.dstorePort + "\n";
      assertThat(sh(rale + "rale PUT greeting 'hello  world'"))
          .isEqualTo(new Ended(0, "OK: hello  world\n"));
      assertThat(sh(rale + "rale GET greeting")).isEqualTo(new Ended(0, "OK: hello  world\n"));
      assertThat(sh(rale + "rale GET nothing"))
          .isEqualTo(new Ended(1, "ERROR: key not found: nothing\n"));
      String local = rale + "RALE_SOCKET=" + node.socket() + "\n";
      assertThat(sh(local + "RALE_PORT=1; rale GET greeting"))
          .isEqualTo(new Ended(0, "OK: hello  world\n"));
      assertThat(sh(local + "rale GET nothing").exitCode()).isEqualTo(1);
    }
    assertThat(sh(function + "RALE_PORT=" + Ports.free() + "; rale PING").exitCode()).isEqualTo(1);
  }

  /** Returns the block of code that has this text. */
  private static String example(String text) throws Exception {
    String page = Files.readString(COMMANDS);
    int at = page.indexOf(text);
    while (at >= 0 && page.lastIndexOf("```sh\n", at) <= page.lastIndexOf("```\n", at)) {
      at = page.indexOf(text, at + 1);
    }
    assertThat(at).as("an example with %s", text).isNotNegative();
    return page.substring(page.lastIndexOf("```sh\n", at) + 6, page.indexOf("```", at));
  }

  /** Runs the example to its end. */
  private static Ended run(Daemon node, String script) throws Exception {
    try (Script running = new Script(node, home, script)) {
      return new Ended(running.exitCode(), running.output());
    }
  }

  /** {@link BatchIT} has the examples of BATCH. */
  @Test
  void everyExampleIsTestedHere() throws Exception {
    String pages = Files.readString(COMMANDS) + Files.readString(FUNCTION);
    assertThat(pages.split("```sh\n")).as("test a new example through a restart").hasSize(1 + 9);
  }

  @Test
  void lastingExamplesOutliveARestart() throws Exception {
    try (Daemon node = new Daemon(Files.createTempDirectory(home, "d"), 1).start()) {
      assertThat(node.ask("ADD " + node.words())).isEqualTo("OK: node 1 added");
      node.ask("PUT db/primary pg1");
      try (Script watch = new Script(node, home, example("ralectrl WATCH"));
          Script service = new Script(node, home, example("service/web1"))) {
        watch.awaitOutput("the primary is pg1\n");
        service.awaitOutput("lasts 10 s");
        node.kill9();
        watch.awaitOutput("trying again");
        service.awaitOutput("trying again");
        node.start();

        Until.holds("a write", () -> node.ask("PUT db/primary_lsn 0/3000").startsWith("OK"));
        node.ask("PUT db/primary $(exit) -n");
        watch.awaitOutput("the primary is $(exit) -n\n");
        assertThat(watch.output().lines().filter(line -> line.startsWith("the primary")))
            .hasSize(2);

        String lease = service.output().replaceFirst("(?s).*lease (\\d+) lasts.*", "$1");
        awaitRenewal(node, lease);
        assertThat(node.ask("GET service/web1")).isEqualTo("OK: 10.0.0.5:80");
        assertThat(run(node, "lease=" + lease + "\n" + example("LEASE time")).output())
            .endsWith(" s\n\"service/web1\"\n");
        node.ask("LEASE REVOKE " + lease);
        assertThat(service.exitCode()).isEqualTo(1);
      }
    }
  }

  /** Waits until the time that the lease has left rises. */
  private static void awaitRenewal(Daemon node, String lease) {
    double[] least = {Double.MAX_VALUE};
    Until.holds(
        "a renewal",
        () -> {
          double left = Double.parseDouble(node.ask("LEASE TIME " + lease).split(" ")[5]);
          least[0] = Math.min(least[0], left);
          return left > least[0] + 1;
        });
  }

  @Test
  void shortExamplesFailDuringARestartAndWorkAfterIt() throws Exception {
    try (Daemon node = new Daemon(Files.createTempDirectory(home, "d"), 1).start()) {
      assertThat(node.ask("ADD " + node.words())).isEqualTo("OK: node 1 added");
      node.ask("PUT jobs/1 a");
      node.ask("PUT jobs2 b");
      assertThat(run(node, example("PUT --ttl"))).isEqualTo(new Ended(0, "OK\n"));
      node.kill9();
      assertThat(run(node, example("PUT --ttl")).exitCode()).isEqualTo(3);
      assertThat(run(node, example("IMPORT")).exitCode()).isEqualTo(3);
      try (Script status = new Script(node, home, example("STATUS --check"))) {
        status.awaitOutput("the cluster does not work\n");
        node.start();
        assertThat(status.exitCode()).isZero();
        assertThat(node.ask("GET ready")).isEqualTo("OK: yes");
      }
      assertThat(run(node, example("IMPORT")))
          .isEqualTo(new Ended(0, "deleted 1\nwritten 1, unchanged 0, kept 0, skipped 0\n"));
      assertThat(node.ask("KEYS jobs")).contains("[\"jobs/1\",\"jobs2\"]");
      Until.holds("the key expires", () -> node.ask("GET alive/web1").contains("not found"));
    }
  }

  /** The script reads the key k. */
  private static void functionWorksAgainAfterARestart(Daemon node, String script) throws Exception {
    Ended before = sh(script);
    assertThat(before.exitCode()).isZero();
    node.kill9();
    assertThat(sh(script).exitCode()).isEqualTo(1);
    node.start();
    Until.holds("the function works again", () -> sh(script).equals(before));
  }

  @Test
  void shellFunctionCopesWithAwkwardValuesAndARestart() throws Exception {
    assumeTrue(sh("nc -h 2>&1 | grep -q OpenBSD").exitCode() == 0, "nc of OpenBSD is here");
    try (Daemon node = new Daemon(Files.createTempDirectory(home, "d"), 1).start()) {
      assertThat(node.ask("ADD " + node.words())).isEqualTo("OK: node 1 added");
      functionSendsOneRequestWithTheGivenKey(node);
      functionWorksAgainAfterARestart(
          node, function() + "RALE_PORT=" + node.dstorePort + "; rale GET k");
    }
  }

  private static void functionSendsOneRequestWithTheGivenKey(Daemon node) throws Exception {
    String rale = function() + "RALE_PORT=" + node.dstorePort + "\n";
    node.ask("PUT k kept");
    for (String arguments :
        List.of("note 'a\nDELETE k'", "k 'a\n'", "k 'a\r'", "'k 2' a", "'k\t2' a", "'' 'k a'")) {
      Ended refused = sh(rale + "rale PUT " + arguments);
      assertThat(refused.exitCode()).as(arguments).isEqualTo(1);
      assertThat(refused.output()).startsWith("ERROR: ");
    }
    assertThat(node.ask("GET k")).isEqualTo("OK: kept");
    for (String value : List.of("", " a\t\\n %s * $HOME ", "-n", "ERROR: no", "a=b")) {
      assertThat(sh(rale + "IFS='\n'; rale PUT k=2 '" + value + "'; rale GET k=2"))
          .isEqualTo(new Ended(0, ("OK: " + value + "\n").repeat(2)));
    }
  }

  @Test
  void shellFunctionUsesTlsAndReportsHandshakeFailures() throws Exception {
    Path ca = Certificates.ofThreeNodes(home.resolve("ca"));
    Path other = Certificates.ofThreeNodes(home.resolve("other"));
    Path login = Files.writeString(home.resolve("login"), "bob:no:line-end");
    try (Daemon node = new Daemon(Files.createTempDirectory(home, "d"), 1)) {
      node.tls(ca).set("require_auth", "true").fastHashes().overSocket().start();
      assertThat(node.ask("ADD " + node.words())).isEqualTo("OK: node 1 added");
      assertThat(node.ask("USER ADD bob no:line-end admin")).startsWith("OK");
      String rale = functionWithTls() + "RALE_PORT=" + node.dstorePort + "\nRALE_TLS_CA_FILE=";

      assertThat(sh(rale + ca + "/ca.crt RALE_LOGIN=" + login + "; rale PUT k v"))
          .isEqualTo(new Ended(0, "OK: v\n"));
      Ended stranger = sh(rale + ca + "/ca.crt; rale GET k");
      assertThat(stranger.exitCode()).isEqualTo(1);
      assertThat(stranger.output()).startsWith("ERROR: this request needs a login");
      Ended distrusted = sh(rale + other + "/ca.crt; rale PING");
      assertThat(distrusted.exitCode()).isEqualTo(1);
      assertThat(distrusted.output()).startsWith("verify error:");
      functionWorksAgainAfterARestart(
          node, rale + ca + "/ca.crt RALE_LOGIN=" + login + "; rale GET k");
    }
  }

  /** The redirect from a node that is cut off from the leader. */
  private static String ask(int port) {
    return "ERROR: node 3 hears no leader (node 2 does); ask node 2 at 127.0.0.1:"
        + port
        + "; nothing was changed\n";
  }

  @Test
  void shellFunctionFollowsRedirects() throws Exception {
    assumeTrue(sh("nc -h 2>&1 | grep -q OpenBSD").exitCode() == 0, "nc of OpenBSD is here");
    try (ServerSocket serving = new ServerSocket(0);
        ServerSocket cutOff = new ServerSocket(0)) {
      answer(serving, "OK: v\n");
      answer(cutOff, ask(serving.getLocalPort()));
      String rale = function() + "RALE_PORT=" + cutOff.getLocalPort() + "\n";
      assertThat(sh(rale + "rale GET k")).isEqualTo(new Ended(0, "OK: v\n"));
    }
    try (ServerSocket cutOff = new ServerSocket(0)) {
      String itself = ask(cutOff.getLocalPort());
      answer(cutOff, itself);
      String rale = function() + "RALE_PORT=" + cutOff.getLocalPort() + "\n";
      assertThat(sh(rale + "rale GET k")).isEqualTo(new Ended(1, itself));
    }
  }

  /** Sends this reply to every client, until the socket is closed. */
  private static void answer(ServerSocket server, String reply) {
    Thread thread =
        new Thread(() -> {
          while (!server.isClosed()) {
            try (Socket client = server.accept()) {
              client.getInputStream().readAllBytes();
              client.getOutputStream().write(reply.getBytes(UTF_8));
            } catch (IOException e) {
              // The client is gone, or the test is over.
            }
          }
        });
    thread.setDaemon(true);
    thread.start();
  }

  /** A suspended node accepts connections but never replies. */
  @Test
  void theShellFunctionFailsWhenTheServerIsSilent() throws Exception {
    assumeTrue(sh("nc -h 2>&1 | grep -q OpenBSD").exitCode() == 0, "nc of OpenBSD is here");
    try (ServerSocket silent = new ServerSocket(0)) {
      String rale = function() + "RALE_PORT=" + silent.getLocalPort() + " RALE_WAIT=1\n";
      assertThat(sh(rale + "rale PING")).isEqualTo(new Ended(1, ""));
    }
  }
}
