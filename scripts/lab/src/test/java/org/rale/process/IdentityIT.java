package org.rale.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Who a client is on a node with TLS, a secret and logins. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("release")
class IdentityIT {
  @TempDir Path home;

  /** Runs a command on the node's machine, where ralectrl finds the node's configuration. */
  private String onNode(String... words) throws Exception {
    ProcessBuilder builder = new ProcessBuilder(words).redirectErrorStream(true);
    SmallJvm.environment(builder);
    builder.environment().put("HOME", home.toString());
    return new String(builder.start().getInputStream().readAllBytes(), UTF_8);
  }

  private String get(String... options) throws Exception {
    List<String> words =
        new ArrayList<>(List.of(Cli.RALECTRL.toString(), "--timeout=60", "GET", "k"));
    words.addAll(List.of(options));
    return onNode(words.toArray(String[]::new));
  }

  private static String metrics(Daemon node, Path ca, String... headers) throws Exception {
    return new Https(node, ca).send("GET /metrics", "", headers);
  }

  @Test
  void nodeConfigButNotItsCertificateGrantsAccessAndApiKeyOverridesItOverTcp() throws Exception {
    Path ca = Certificates.ofThreeNodes(home.resolve("ca"));
    try (Daemon node =
        new Daemon(home, 1)
            .http()
            .secure(ca)
            .fastHashes()
            .set("http_host_names", "rale.test, proxy.test")
            .start()) {
      assertThat(node.ask("ADD " + node.words())).isEqualTo("OK: node 1 added");
      assertThat(node.ask("USER ADD bob his-password")).startsWith("OK");
      assertThat(node.ask("PUT k hidden")).startsWith("OK");
      String server = "--server=127.0.0.1:" + node.dstorePort;
      String bob = "--api-key=bob:his-password";

      // Without the node's configuration there is no secret to prove.
      assertThat(
              get(
                  server,
                  "--tls-ca-file=" + ca + "/ca.crt",
                  "--tls-cert-file=" + ca + "/node1.crt",
                  "--tls-key-file=" + ca + "/node1.key"))
          .contains("there is no user node1");
      assertThat(metrics(node, ca, "Host: " + node.httpAddress()))
          .contains("there is no user node1");

      Files.copy(
          node.config(),
          Files.createDirectories(home.resolve(".config/rale")).resolve("raled.conf"));
      assertThat(get(server)).isEqualTo("hidden\n");
      assertThat(get(server, bob)).contains("user bob may not read");
      assertThat(get("--config=" + node.config(), bob)).contains("user bob may not read");
      assertThat(get("--socket=" + node.socket(), bob)).contains("--api-key is ignored", "hidden");

      String login =
          "Authorization: Basic "
              + Base64.getEncoder().encodeToString("bob:his-password".getBytes(UTF_8));
      String browser = "Sec-Fetch-Site: none";
      assertThat(metrics(node, ca, login, browser, "Host: other.test")).contains("http_host_names");
      assertThat(metrics(node, ca, login, browser, "Host: proxy.test")).contains("rale_voters");
    }
  }
}
