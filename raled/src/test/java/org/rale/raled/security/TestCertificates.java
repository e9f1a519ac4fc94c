package org.rale.raled.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.raled.config.ConfigReader;
import org.rale.raled.config.Loaded;

/** Certificates of an authority in a directory, made by scripts/certificates. */
public final class TestCertificates {
  private static final Path SCRIPT = Path.of("../scripts/certificates").toAbsolutePath();

  private final Path directory;

  private TestCertificates(Path directory) {
    this.directory = directory;
  }

  /**
   * Makes a new authority.
   *
   * @param nodes such as {@code node1=127.0.0.1}
   */
  public static TestCertificates make(Path directory, String... nodes) {
    run(
        directory.toAbsolutePath().getParent(),
        Stream.concat(
                Stream.of(SCRIPT.toString(), "new", directory.toString()), Arrays.stream(nodes))
            .toList());
    return new TestCertificates(directory);
  }

  public TestCertificates user(String name) {
    run(directory, List.of(SCRIPT.toString(), "user", directory.toString(), name));
    return this;
  }

  /**
   * Replaces a node's certificate by one that is valid between two days, for one address.
   *
   * @param from as in {@code 20200101}
   */
  public TestCertificates replace(String name, String address, String from, String to)
      throws IOException {
    Files.writeString(
        directory.resolve("ca.conf"),
        """
        [ca]
        default_ca = here
        [here]
        new_certs_dir = .
        database = index
        rand_serial = yes
        default_md = sha256
        policy = any
        x509_extensions = use
        [any]
        commonName = supplied
        [use]
        extendedKeyUsage = serverAuth, clientAuth
        subjectAltName = IP:ADDRESS
        [req]
        distinguished_name = subject
        [subject]
        """
            .replace("ADDRESS", address));
    Files.writeString(directory.resolve("index"), "");
    Files.deleteIfExists(directory.resolve(name + ".crt"));
    openssl("req -new -config ca.conf -subj /CN=" + name + " -key " + name + ".key -out request");
    openssl(
        "ca -batch -config ca.conf -cert ca.crt -keyfile ca.key -in request -notext -startdate "
            + from
            + "000000Z -enddate "
            + to
            + "000000Z -out "
            + name
            + ".crt");
    return this;
  }

  /**
   * Issues NAME.crt, for NAME.key or else for a new key.
   *
   * @param issuer null for a root
   * @param extensions as for {@code openssl req -addext}, without blanks
   */
  public TestCertificates issue(String name, String issuer, String subject, String... extensions) {
    String key =
        Files.exists(file(name + ".key"))
            ? "-key"
            : "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout";
    openssl(
        "req -x509 -config /dev/null -days 90 -subj %s %s %s.key -out %s.crt"
                .formatted(subject, key, name, name)
            + (issuer == null ? "" : " -CA %s.crt -CAkey %s.key".formatted(issuer, issuer))
            + Arrays.stream(extensions)
                .map(each -> " -addext " + each)
                .collect(Collectors.joining()));
    return this;
  }

  /** Writes the certificates of these names into one file. */
  public Path join(String file, String... names) throws IOException {
    StringBuilder text = new StringBuilder();
    for (String name : names) {
      text.append(Files.readString(file(name + ".crt")));
    }
    return Files.writeString(file(file), text);
  }

  /** Runs openssl in the directory, with arguments that have no blanks in them. */
  public void openssl(String arguments) {
    run(
        directory,
        Stream.concat(Stream.of("openssl"), Arrays.stream(arguments.split(" "))).toList());
  }

  private static void run(Path directory, List<String> command) {
    try {
      Process process =
          new ProcessBuilder(command)
              .directory(new File(directory.toString()))
              .redirectErrorStream(true)
              .start();
      String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(process.waitFor()).as("%s: %s", command, said).isZero();
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  public Path file(String name) {
    return directory.resolve(name);
  }

  /** The credentials as they are, even if raled refuses them in its own configuration. */
  public SecuritySettings unchecked(String name) throws IOException, GeneralSecurityException {
    String pem = Files.readString(file(name + ".key")).replaceAll("-----.*-----", "");
    PrivateKey key =
        KeyFactory.getInstance("EC")
            .generatePrivate(new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(pem)));
    TlsCredentials credentials =
        new TlsCredentials(
            List.of(certificate(name + ".crt")), key, List.of(certificate("ca.crt")));
    return new SecuritySettings(Optional.of(credentials), List.of(), false, false);
  }

  public X509Certificate certificate(String name) throws IOException, GeneralSecurityException {
    try (InputStream in = Files.newInputStream(file(name))) {
      return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
  }

  /** The lines of raled.conf for one node. */
  public String config(String name) {
    return "enable_tls = true\ntls_cert_file = %s\ntls_key_file = %s\ntls_ca_file = %s\n"
        .formatted(file(name + ".crt"), file(name + ".key"), file("ca.crt"));
  }

  /** Returns the security settings that raled parses from these lines. */
  public SecuritySettings security(String name, String... further) throws IOException {
    Path config = Files.createTempFile(directory, name, ".conf");
    Files.writeString(config, config(name) + String.join("\n", further));
    Loaded loaded = ConfigReader.read(config, Map.of());
    assertThat(loaded.errors().stream().map(Object::toString).collect(Collectors.joining()))
        .isEmpty();
    return loaded.config().orElseThrow().security();
  }
}
