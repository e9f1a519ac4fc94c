package org.rale.raled.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.owner.Owner;
import org.rale.owner.Root;
import org.rale.raled.security.TestCertificates;
import org.rale.settings.ConfigProblem;

class ForeignConfigTest {
  private static final int NOBODY = 65534;

  @TempDir Path home;
  private final Map<String, String> settings = new HashMap<>();
  private final List<ConfigProblem> warnings = new ArrayList<>();

  @BeforeEach
  void makeDirectories() throws IOException {
    assumeTrue(Root.isCurrentUser(), "needs root");
    Files.setAttribute(home, "unix:mode", 0755);
    Files.setAttribute(directory("shared"), "unix:mode", 0777);
    Files.setAttribute(directory("tmp"), "unix:mode", 01777);
    Files.setAttribute(directory("users"), "unix:uid", NOBODY);
    Files.createSymbolicLink(home.resolve("link"), directory("shared/roots"));
    Files.writeString(directory("scripts").resolve("daily"), "true\n");
    Files.writeString(directory("log").resolve("other.log"), "another program's\n");
    Files.writeString(
        directory("used.d").resolve("messages"),
        "2026-11-23 07:30:12.123 UTC [rale/1] WARNING comm: node 2 does not answer\n");
    set("PATH", "data");
    set("LOG_DIRECTORY", "log");
    set("SOCKET_PATH", "socket");
  }

  private Path directory(String name) throws IOException {
    return Files.createDirectory(home.resolve(name));
  }

  private void set(String key, String path) {
    settings.put("RALE_" + key, home.resolve(path).toString());
  }

  private NodeConfig confine(String text) throws IOException {
    return new ForeignConfig(new Owner(NOBODY, "nobody", home), /* detached= */ true)
        .confine(
            ConfigReader.parse("a.conf", text, settings).config().orElseThrow(), warnings::add);
  }

  @ParameterizedTest
  @CsvSource({
    "PATH, new/data",
    "LOG_DIRECTORY, used.d",
    "LOG_FILE, used.d/messages",
    "LOG_FILE, scripts/../log/new.log",
    "SOCKET_PATH, tmp/rale.sock"
  })
  void rootAcceptsPathsThatBelongToTheNode(String key, String path) throws IOException {
    set(key, path);
    assertThat(confine("").hooks().onRoleChange()).isEmpty();
    assertThat(warnings).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "LOG_DIRECTORY, scripts",
    "LOG_DIRECTORY, .ssh",
    "LOG_DIRECTORY, tmp",
    "LOG_DIRECTORY, tmp/new",
    "LOG_DIRECTORY, users",
    "LOG_FILE, log/other.log",
    "LOG_FILE, log/new.sh",
    "LOG_FILE, log/%d.log"
  })
  void rootRedirectsLogsOutsideTheNodesPathsToTheDataDirectory(String key, String path)
      throws IOException {
    set(key, path);
    assertThat(confine("").logging().files(true))
        .contains(home.resolve("data/raled.log"))
        .noneMatch(log -> log.startsWith(home.resolve(path)));
    assertThat(warnings.get(0).render()).contains("root does not use " + home.resolve(path));
  }

  @Test
  void hookRunsWithOwnersUserNameAndWithoutRootsHomeOrPassword() throws IOException {
    ProcessBuilder hook =
        new ProcessBuilder("/bin/sh", "-c", confine("on_role_change = env").hooks().onRoleChange());
    hook.environment()
        .putAll(Map.of("HOME", "/private", "RALE_PASSWORD", "/private", "RALE_VOTERS", "1  '2' *"));
    assertThat(hook.start().inputReader().lines())
        .contains("USER=nobody", "RALE_VOTERS=1  '2' *")
        .anyMatch(line -> line.startsWith("HOME=/"))
        .noneMatch(line -> line.endsWith("=/private"));
  }

  @ParameterizedTest
  @CsvSource({
    "PATH, scripts",
    "PATH, profile.d",
    "PATH, link",
    "PATH, missing/../users/data",
    "SOCKET_PATH, users/rale.sock",
    "SOCKET_PATH, shared/rale.sock"
  })
  void rootRefusesPathsThatDoNotBelongToTheNode(String key, String path) {
    set(key, path);
    assertThatThrownBy(() -> confine(""))
        .hasMessageContaining("root does not use " + home.resolve(path));
  }

  @Test
  void rootUsesCaKeyOnlyIfItAndTheSecretFileAreInTheClustersTlsDirectory() throws IOException {
    TestCertificates tls = TestCertificates.make(home.resolve("tls"), "node=127.0.0.1");
    Files.setAttribute(Files.writeString(tls.file("secret"), "x".repeat(32)), "unix:mode", 0600);
    set("TLS_CA_FILE", "tls/ca.crt");
    set("TLS_CA_KEY_FILE", "tls/ca.key");
    set("TLS_CERT_FILE", "tls/node.crt");
    set("TLS_KEY_FILE", "tls/node.key");
    set("SHARED_SECRET_FILE", "tls/secret");
    assertThat(confine("enable_tls = true").authorityKey()).isPresent();

    Files.move(tls.file("secret"), home.resolve("password"));
    set("SHARED_SECRET_FILE", "password");
    assertThatThrownBy(() -> confine("enable_tls = true")).hasMessageContaining("authority's key");

    settings.remove("RALE_SHARED_SECRET_FILE");
    assertThat(confine("enable_tls = true").authorityKey()).isPresent();

    Files.move(tls.file("ca.key"), home.resolve("ca.key"));
    set("TLS_CA_KEY_FILE", "ca.key");
    assertThat(confine("enable_tls = true").authorityKey()).isEmpty();
    assertThat(warnings).hasSize(1);
  }
}
