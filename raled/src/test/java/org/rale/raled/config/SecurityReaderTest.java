package org.rale.raled.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.owner.CurrentUser;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.security.SharedSecret;
import org.rale.settings.ConfigProblem;

class SecurityReaderTest {
  private static final String SECRET = "0123456789 abcdef";

  @TempDir private Path directory;

  private static String problems(Loaded loaded) {
    return loaded.problems().stream().map(ConfigProblem::render).collect(Collectors.joining("\n"));
  }

  private static Loaded parse(String text) {
    return ConfigReader.parse("n.conf", text, Map.of());
  }

  private Path file(String name, String text, String mode) throws IOException {
    Path file = directory.resolve(name);
    Files.writeString(file, text);
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));
  }

  private Loaded readSecrets(String text) throws IOException {
    return parse("shared_secret_file = " + file("secret", text, "rw-------"));
  }

  @Test
  void securityIsOffByDefault() {
    SecuritySettings security = parse("").config().orElseThrow().security();
    assertThat(security).isEqualTo(new SecuritySettings(Optional.empty(), List.of(), false, false));
  }

  @Test
  void secretFileIsReadInOrderIgnoringBomQuotesAndBlankLines() throws IOException {
    Loaded loaded = readSecrets("\uFEFF'" + SECRET + "'\r\n\r\n  another-secret-1  \r\n");
    assertThat(problems(loaded)).isEmpty();
    assertThat(loaded.config().orElseThrow().security().secrets())
        .containsExactly(new SharedSecret(SECRET), new SharedSecret("another-secret-1"));
  }

  @Test
  void byteOrderMarksOfJoinedFilesAreNoPartOfASecret() throws IOException {
    Loaded loaded = readSecrets("\uFEFF" + SECRET + "\n\uFEFFanother-\uFEFFsecret-1\n");
    assertThat(loaded.config().orElseThrow().security().secrets())
        .containsExactly(new SharedSecret(SECRET), new SharedSecret("another-secret-1"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "shared_secret = hidden-${hidden",
        "shared_secret hidden-hidden-hidden",
        "shared_secret: hidden-hidden-hidden",
        "shared_secret = 'hidden' hidden",
        "shared_secret = hidden-hidden-hidden\nnode_id = x",
        "shared_secret = hidden-hidden-hidden\nshared_secret = hidden-hidden-hidden",
      })
  void configurationErrorsDoNotRevealTheSharedSecret(String text) {
    Loaded loaded = parse(text);
    assertThat(loaded.errors()).isNotEmpty();
    assertThat(problems(loaded)).doesNotContain("hidden");
  }

  @Test
  void sharedSecretIsHiddenInConfigToStringAndReloadReport() {
    NodeConfig config = parse("shared_secret = " + SECRET).config().orElseThrow();
    assertThat(config.toString()).contains("(a secret)").doesNotContain(SECRET);
    Reload reload = Reload.between(parse("").config().orElseThrow(), config);
    assertThat(reload.changed()).containsExactly("shared_secret: changed");
    assertThat(reload.config().security().secrets()).containsExactly(new SharedSecret(SECRET));
  }

  @Test
  void reloadPicksUpAndReportsAChangedSecretFile() throws IOException {
    NodeConfig old = readSecrets(SECRET).config().orElseThrow();
    NodeConfig next = readSecrets("another-secret-1\n" + SECRET).config().orElseThrow();
    Reload reload = Reload.between(old, next);
    assertThat(reload.changed()).containsExactly("the secrets in " + directory.resolve("secret"));
    assertThat(reload.config().security().secrets()).hasSize(2);
  }

  @Test
  void shortSecretInFileIsRefusedWithHintToGenerateOne() throws IOException {
    assertThat(problems(readSecrets("\n0123456789abcde")))
        .isEqualTo(
            directory.resolve("secret")
                + """
                :2: error: this is not a valid secret
                  detail: It has fewer than 16 characters. Generate a secret with: openssl rand -hex 32\
                """);
  }

  /** Earlier releases ignored this key, so a node with such a configuration must still start. */
  @Test
  void aShortSecretInTheConfigurationIsAWarning() {
    Loaded loaded = parse("shared_secret = hidden");
    assertThat(loaded.config().orElseThrow().security().secrets())
        .containsExactly(new SharedSecret("hidden"));
    assertThat(problems(loaded))
        .isEqualTo(
            """
            n.conf:1: warning: shared_secret is short enough to be guessed
              detail: Generate a secret with: openssl rand -hex 32\
            """);
  }

  @Test
  void commentInSecretFileIsRefused() throws IOException {
    assertThat(problems(readSecrets("# the secret of the cluster\n" + SECRET)))
        .contains(
            "secret:1: error: this is not a valid secret", "Comments are not allowed in this file.")
        .doesNotContain("of the cluster");
    String begins = "#" + SECRET;
    assertThat(readSecrets("'" + begins + "'").config().orElseThrow().security().secrets())
        .containsExactly(new SharedSecret(begins));
  }

  @Test
  void emptySecretFileIsRefused() throws IOException {
    assertThat(problems(readSecrets("\n \n"))).contains("there is no secret in ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"rw----r--", "rw-----w-", "rw--w----", "rwxrwxrwx"})
  void secretFileAccessibleToOthersIsRefusedWithChmodHint(String mode) throws IOException {
    Path secret = file("secret", SECRET, mode);
    assertThat(problems(parse("shared_secret_file = " + secret)))
        .isEqualTo(
            """
            n.conf:1: error: other users can read or write FILE
              detail: It contains the secret.
              hint: Run: chmod 600 FILE\
            """
                .replace("FILE", secret.toString()));
  }

  @ParameterizedTest
  @CsvSource({"rw-r--r--,a-secret-of-the-cluster", "rw-----w-,'${UNSET:a-secret-of-the-cluster}'"})
  void secretInAConfigurationThatEveryoneCanOpenIsRefused(String mode, String secret)
      throws IOException {
    Path config = file("raled.conf", "path = " + directory + "\nShared_Secret = " + secret, mode);
    for (var environment :
        List.of(Map.<String, String>of(), Map.of("RALE_SHARED_SECRET", SECRET))) {
      Loaded loaded = ConfigReader.read(config, environment);
      assertThat(loaded.config()).isEmpty();
      assertThat(problems(loaded))
          .contains(":2: error: other users can read or write " + config, "chmod 600 " + config)
          .doesNotContain("of-the-cluster");
    }
  }

  @Test
  void remedyForRootsConfigurationLetsTheServiceReadIt() throws IOException {
    assumeTrue(CurrentUser.name().equals("root"));
    Files.setAttribute(directory, "unix:uid", 54321);
    Files.setAttribute(directory, "unix:gid", 54322);
    Path config =
        file("raled.conf", "path = " + directory + "/new\nshared_secret = " + SECRET, "rw-r--r--");
    assertThat(problems(ConfigReader.read(config, Map.of())))
        .endsWith("Run: chgrp 54322 " + config + " && chmod 640 " + config);
  }

  @ParameterizedTest
  @CsvSource({
    "rw-------,a-secret-of-the-cluster",
    "rw-r-----,a-secret-of-the-cluster",
    "rw-r--r--,${MINE}",
    "rw-r--r--,${MINE:}",
    "rw-r--r--,''"
  })
  void configurationThatShowsNoSecretToEveryoneIsAccepted(String mode, String secret)
      throws IOException {
    Path config = file("raled.conf", "shared_secret = " + secret, mode);
    Loaded loaded = ConfigReader.read(config, Map.of("MINE", SECRET));
    assertThat(loaded.config()).isPresent();
    // A group may read root's file, but not another user's.
    boolean warns = mode.equals("rw-r-----") && !CurrentUser.name().equals("root");
    assertThat(loaded.problems()).hasSize(warns ? 1 : 0);
  }

  @Test
  void configurationWithoutSecretMayBeWorldReadable() throws IOException {
    Path config = file("raled.conf", "require_auth = on", "rw-r--r--");
    assertThat(problems(ConfigReader.read(config, Map.of("RALE_SHARED_SECRET", SECRET)))).isEmpty();
  }

  @Test
  void sharedSecretAndSharedSecretFileConflict() throws IOException {
    Path secret = file("secret", SECRET, "rw-------");
    assertThat(problems(parse("shared_secret = " + SECRET + "\nshared_secret_file = " + secret)))
        .contains("shared_secret and shared_secret_file are both set");
  }

  @Test
  void refusedSecretIsNotAlsoReportedAsMissing() throws IOException {
    Path open = file("secret", SECRET, "rw-r--r--");
    assertThat(problems(parse("node_ip = 10.0.0.1\nshared_secret_file = " + open)))
        .contains("other users can read or write")
        .doesNotContain("warning");
  }

  @Test
  void tlsNeedsItsFiles() {
    assertThat(problems(parse("enable_tls = on\ntls_cert_file = a\ntls_key_file = b")))
        .isEqualTo(
            """
            n.conf:1: error: enable_tls needs tls_cert_file, tls_key_file and tls_ca_file
              hint: scripts/certificates creates all three; packages install it as rale-certificates.\
            """);
    assertThat(problems(parse("tls_cert_file = /not/there\ntls_key_file = ''"))).isEmpty();
  }

  @Test
  void nodeOnTheNetworkWarnsUntilItIsSecured() {
    assertThat(problems(parse("node_ip = 10.0.0.1")))
        .isEqualTo(
            """
            n.conf:1: warning: anyone who can use a trusted address, such as a member's, can\
             control the cluster
              detail: To prevent this, set require_auth = true and shared_secret_file = FILE\
             on all nodes (operate/SECURITY.md).\
            """);
    assertThat(problems(parse("node_ip = 10.0.0.1\ntrusted_networks = 0.0.0.0/0, ::/0")))
        .contains("anyone who can reach this node's ports can control the cluster");
    assertThat(problems(parse("node_ip = 10.0.0.1\nshared_secret = " + SECRET)))
        .contains("To prevent this, set require_auth = true on all nodes (");
    assertThat(problems(parse("node_ip = 10.0.0.1\nrequire_auth = yes\nshared_secret = " + SECRET)))
        .isEqualTo(
            """
            n.conf:2: warning: clients send their passwords in plain text
              detail: Set enable_tls = true to encrypt them.\
            """);
  }
}
