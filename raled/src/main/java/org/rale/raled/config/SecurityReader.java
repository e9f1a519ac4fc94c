package org.rale.raled.config;

import static org.rale.raled.config.ConfigKeys.ALLOW_PLAIN;
import static org.rale.raled.config.ConfigKeys.BIND_IP;
import static org.rale.raled.config.ConfigKeys.ENABLE_TLS;
import static org.rale.raled.config.ConfigKeys.HTTP_IP;
import static org.rale.raled.config.ConfigKeys.HTTP_PORT;
import static org.rale.raled.config.ConfigKeys.NODE_IP;
import static org.rale.raled.config.ConfigKeys.REQUIRE_AUTH;
import static org.rale.raled.config.ConfigKeys.SHARED_SECRET;
import static org.rale.raled.config.ConfigKeys.SHARED_SECRET_FILE;
import static org.rale.raled.config.ConfigKeys.TLS_CA_FILE;
import static org.rale.raled.config.ConfigKeys.TLS_CA_KEY_FILE;
import static org.rale.raled.config.ConfigKeys.TLS_CERT_FILE;
import static org.rale.raled.config.ConfigKeys.TLS_KEY_FILE;
import static org.rale.raled.config.ConfigKeys.TRUSTED_NETWORKS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.security.SharedSecret;
import org.rale.raled.security.TlsCredentials;
import org.rale.raled.security.seal.Secrets;
import org.rale.settings.BadValueException;
import org.rale.settings.ConfigProblem;
import org.rale.settings.EditorText;
import org.rale.settings.Invisible;
import org.rale.settings.Place;
import org.rale.settings.PrivateFile;
import org.rale.settings.SecretLine;
import org.rale.tls.Certificates;

/** Cross-checks the security keys, and reads the files that they name. */
record SecurityReader(Settings settings, List<ConfigProblem> problems) {

  static SecuritySettings read(Settings settings, List<ConfigProblem> problems) {
    SecurityReader reader = new SecurityReader(settings, problems);
    SecuritySettings security =
        new SecuritySettings(
            settings.get(ENABLE_TLS) ? reader.tls() : Optional.empty(),
            reader.secrets(),
            settings.get(REQUIRE_AUTH),
            settings.get(ALLOW_PLAIN));
    // A setting that could not be read would appear to be off.
    if (!ConfigProblem.anyError(problems)) {
      reader.warnIfUnprotected(security);
    }
    return security;
  }

  /** Reads only the TLS files, with the same checks. */
  static Optional<TlsCredentials> readTls(Settings settings, List<ConfigProblem> problems) {
    return new SecurityReader(settings, problems)
        .tls()
        .filter(_ -> !ConfigProblem.anyError(problems));
  }

  private Optional<TlsCredentials> tls() {
    Optional<Path> certificate = file(TLS_CERT_FILE);
    Optional<Path> key = file(TLS_KEY_FILE);
    Optional<Path> authorities = file(TLS_CA_FILE);
    if (certificate.isEmpty() || key.isEmpty() || authorities.isEmpty()) {
      fail(
          settings.firstPlace(ENABLE_TLS),
          "enable_tls needs tls_cert_file, tls_key_file and tls_ca_file",
          null,
          "scripts/certificates creates all three; packages install it as rale-certificates.");
      return Optional.empty();
    }
    if (!checkPrivate(TLS_KEY_FILE, key.get())) {
      return Optional.empty();
    }
    Optional<TlsCredentials> tls =
        new CredentialsReader(problems).read(certificate.get(), key.get(), authorities.get());
    // Peers verify the host name, so warn before they reject the certificate.
    String host = settings.get(NODE_IP);
    if (tls.isPresent() && !Certificates.names(tls.get().certificate(), host)) {
      warn(
          settings.firstPlace(TLS_CERT_FILE),
          "the certificate does not name "
              + host
              + ", the address at which other nodes reach this node",
          "They will reject it. Issue a certificate that includes this name.");
    }
    Optional<Path> authorityKey = file(TLS_CA_KEY_FILE);
    authorityKey.ifPresent(this::checkAuthorityKey);
    // A joining machine knows only the authority's fingerprint, so it needs the certificate.
    return authorityKey.isEmpty() ? tls : tls.map(TlsCredentials::withAuthorityInChain);
  }

  private void checkAuthorityKey(Path key) {
    if (!key.endsWith("ca.key")) {
      fail(
          settings.firstPlace(TLS_CA_KEY_FILE),
          "tls_ca_key_file must name a file ca.key",
          "rale-certificates expects ca.key and ca.crt in one directory.",
          "Rename the file.");
    } else if (Files.exists(key)) {
      checkPrivate(TLS_CA_KEY_FILE, key);
    }
  }

  private Optional<Path> file(ConfigKey<Path> key) {
    return settings.find(key).filter(path -> !path.toString().isEmpty());
  }

  private List<SharedSecret> secrets() {
    Optional<SharedSecret> secret = settings.get(SHARED_SECRET);
    Optional<Path> file = file(SHARED_SECRET_FILE);
    if (secret.isPresent()) {
      Place place = settings.firstPlace(SHARED_SECRET);
      if (file.isPresent()) {
        fail(
            place,
            "shared_secret and shared_secret_file are both set",
            "The secret must have a single source.",
            "Remove one of the two.");
      }
      if (secret.get().canBeGuessed()) {
        warn(place, "shared_secret is short enough to be guessed", SharedSecretValue.HINT);
      }
      return List.of(secret.get());
    }
    return file.map(this::secretsOf).orElse(List.of());
  }

  /** One secret per line. Blank lines are skipped, and quotes are removed as in raled.conf. */
  private List<SharedSecret> secretsOf(Path file) {
    checkPrivate(SHARED_SECRET_FILE, file);
    if (ConfigProblem.anyError(problems)) {
      return List.of();
    }
    List<SharedSecret> secrets = new ArrayList<>();
    int number = 0;
    for (String line : EditorText.read(file, problems).orElse("").split("\n", -1)) {
      number++;
      String text = SecretLine.stripped(line);
      Place place = new Place(file.toString(), number);
      Invisible.in(text)
          .ifPresent(character ->
              problems.add(
                  ConfigProblem.warning(
                      place,
                      "the secret contains " + character,
                      "It is part of the secret, so every node must have it.")));
      try {
        secretOf(text).ifPresent(secrets::add);
      } catch (BadValueException e) {
        fail(place, "this is not a valid secret", e.reason(), null);
      }
    }
    if (secrets.size() > Secrets.MAX) {
      fail(
          settings.firstPlace(SHARED_SECRET_FILE),
          "there are " + secrets.size() + " secrets in " + file + ", more than " + Secrets.MAX,
          "The first is used, and the others are accepted while it replaces them.",
          "Remove the secrets that no node uses.");
      return List.of();
    }
    if (secrets.isEmpty() && !ConfigProblem.anyError(problems)) {
      fail(
          settings.firstPlace(SHARED_SECRET_FILE),
          "there is no secret in " + file,
          "Expected one secret per line.",
          SharedSecretValue.HINT);
    }
    return secrets;
  }

  private static Optional<SharedSecret> secretOf(String line) throws BadValueException {
    if (line.startsWith("#")) {
      throw new BadValueException(
          "Comments are not allowed in this file. Remove the line, or quote a secret that"
              + " begins with #.");
    }
    Optional<SharedSecret> secret = SharedSecretValue.KIND.parse(SecretLine.secret(line));
    if (secret.filter(SharedSecret::canBeGuessed).isPresent()) {
      throw new BadValueException(
          "It has fewer than %s characters. %s"
              .formatted(SharedSecret.SAFE_CHARS, SharedSecretValue.HINT));
    }
    return secret;
  }

  /** Returns false if the file is missing or inaccessible. */
  private boolean checkPrivate(ConfigKey<?> key, Path file) {
    try {
      PrivateFile.remedy(file)
          .ifPresent(command ->
              fail(
                  settings.firstPlace(key),
                  "other users can read or write " + file,
                  "It contains "
                      + (key.equals(SHARED_SECRET_FILE) ? "the secret." : "a private key."),
                  "Run: " + command));
      return true;
    } catch (NoSuchFileException _) {
      fail(
          settings.firstPlace(key),
          "file " + file + " does not exist",
          null,
          CredentialsReader.missingFileHint(key));
    } catch (IOException e) {
      fail(settings.firstPlace(key), "could not read " + file + ": " + e.getMessage(), null, null);
    }
    return false;
  }

  private void warnIfUnprotected(SecuritySettings security) {
    Place place = settings.firstPlace(BIND_IP, NODE_IP, HTTP_IP);
    if (!security.isOpen() && security.allowPlain()) {
      warn(
          settings.firstPlace(ALLOW_PLAIN),
          "allow_plain = true accepts unprotected connections from nodes and clients",
          "Use it only while rolling out TLS or a shared secret.");
    }
    if (security.tls().isPresent() && security.secrets().isEmpty() && !security.allowPlain()) {
      warn(
          settings.firstPlace(ENABLE_TLS),
          "nodes send no datagrams, since TLS does not protect them",
          "Set a shared_secret to enable datagrams, which make elections faster.");
    }
    if (listensLocally()) {
      return;
    }
    List<String> missing = new ArrayList<>();
    if (!security.requireAuth()) {
      missing.add("require_auth = true");
    }
    if (security.isOpen()) {
      missing.add("shared_secret_file = FILE");
    }
    if (!missing.isEmpty()) {
      boolean trustsAll =
          settings.get(TRUSTED_NETWORKS).stream().anyMatch(network -> network.prefixBits() == 0);
      warn(
          place,
          trustsAll
              ? "anyone who can reach this node's ports can control the cluster"
              : "anyone who can use a trusted address, such as a member's, can control the cluster",
          "To prevent this, set "
              + String.join(" and ", missing)
              + " on all nodes (operate/SECURITY.md).");
    }
    if (security.requireAuth() && security.tls().isEmpty()) {
      warn(
          settings.firstPlace(REQUIRE_AUTH),
          "clients send their passwords in plain text",
          "Set enable_tls = true to encrypt them.");
    }
  }

  private boolean listensLocally() {
    return HostKinds.isLoopback(settings.bindIp())
        && (settings.get(HTTP_PORT) == 0 || HostKinds.isLoopback(settings.httpIp()));
  }

  private void warn(Place place, String message, String detail) {
    problems.add(ConfigProblem.warning(place, message, detail));
  }

  private void fail(Place place, String message, @Nullable String detail, @Nullable String hint) {
    problems.add(ConfigProblem.error(place, message, detail, hint));
  }
}
