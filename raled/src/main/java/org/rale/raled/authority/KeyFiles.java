package org.rale.raled.authority;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.security.SharedSecret;
import org.rale.raled.security.seal.Secrets;
import org.rale.request.AccessRequest.RotationStep.Keys;
import org.rale.request.ErrorCode;
import org.rale.request.Secret;
import org.rale.settings.AtomicFile;
import org.rale.settings.BadValueException;
import org.rale.settings.PemFile;
import org.rale.tls.Authorities;
import org.rale.tls.Certificates;
import org.rale.tls.TrustFile;

/**
 * The directory in which INIT or JOIN has put a node's keys, as a rotation changes it. After any
 * crash the files let the node start, and talk to members that are one phase ahead or behind.
 */
record KeyFiles(Path directory, CertificateTool tool) {
  /** Held by whoever changes or renews the files. */
  static final Object LOCK = new Object();

  /** Returns the files of a node; empty if it was configured in another way. */
  static Optional<KeyFiles> of(NodeConfig config) {
    return config
        .keyDirectory()
        .map(directory -> new KeyFiles(directory, CertificateTool.installed()));
  }

  /** Returns the valid certificates that were issued here. */
  ClientCertificates clientCertificates() throws IOException, BadValueException, RefusalException {
    // This read fails with a message that says how to put a missing key back.
    if (Files.notExists(file("ca.key"))) {
      var _ = Authority.read(file("ca.key"));
    }
    OwnAuthorities own = OwnAuthorities.read(directory);
    Set<String> unaffected = new TreeSet<>();
    // The parent authorities must go too, which locks out their clients.
    List<X509Certificate> others = new ArrayList<>(own.parentAuthorities());
    for (Map.Entry<Path, List<X509Certificate>> each : trustedChains(own.file()).entrySet()) {
      X509Certificate certificate = each.getValue().getFirst();
      if (isUsedHere(each.getKey()) || !own.haveIssued(each.getValue())) {
        unaffected.add(ClientCertificates.nameOf(certificate));
      } else if (!certificate.getNotAfter().toInstant().isBefore(Instant.now())) {
        others.add(certificate);
      }
    }
    return new ClientCertificates(unaffected, others);
  }

  /** Returns the certificates of servers and clients in this directory that ca.crt verifies. */
  private static Map<Path, List<X509Certificate>> trustedChains(TrustFile authorities)
      throws IOException, BadValueException {
    Authorities trusted = new Authorities(authorities.certificates());
    Map<Path, List<X509Certificate>> found = new TreeMap<>();
    for (Path each : Renewal.certificatesBeside(authorities.file())) {
      List<X509Certificate> chain = certificates(each);
      if (!Certificates.isAuthority(chain.getFirst())
          && trusted.path(chain, Instant.now()).isPresent()) {
        found.put(each, chain);
      }
    }
    return found;
  }

  /** Returns whether raled or PostgreSQL reads the certificate from this directory. */
  private boolean isUsedHere(Path certificate) throws IOException {
    String names = isOnlyForRoot() ? "node" : "(node|pg-.+-(server|client))";
    return certificate.getFileName().toString().matches(names + "\\.crt");
  }

  /**
   * PostgreSQL never runs as root, so it has copies of the certificates in such a directory.
   * Release 0.3 did not rename the originals to show that.
   */
  private boolean isOnlyForRoot() throws IOException {
    return Files.readAttributes(directory, "unix:uid,gid").equals(Map.of("uid", 0, "gid", 0))
        && !Files.getPosixFilePermissions(directory).contains(PosixFilePermission.OTHERS_EXECUTE);
  }

  /**
   * Makes the successor of the authority, and changes none of the node's files.
   *
   * @param kept the clients' certificates that stay valid
   * @param force whether to forget the earlier authorities if there are too many
   */
  Keys makeSuccessor(Collection<X509Certificate> kept, long formerMembers, boolean force)
      throws IOException, BadValueException, RefusalException {
    String key = Authority.text(file("ca.key"));
    // After an interruption, the key's certificate may not be the first.
    X509Certificate present =
        Certificates.ownFirst(certificates(file("ca.crt")), new PemFile(file("ca.key"), key).key())
            .orElseThrow(() -> new BadValueException(file("ca.key") + " does not match ca.crt."))
            .getFirst();
    List<X509Certificate> chain =
        new ArrayList<>(AuthorityChain.of(present, directory).certificates());
    if (chain.size() >= AuthorityChain.MAX_CERTIFICATES && !force) {
      throw new RefusalException(
          ErrorCode.FORBIDDEN,
          "after another rotation, clients could verify the servers only with the present ca.crt or"
              + " a later one",
          "give them " + file("ca.crt") + ", and run ralectrl ROTATE --force");
    } else if (chain.size() >= AuthorityChain.MAX_CERTIFICATES) {
      chain = new ArrayList<>(List.of(present));
    }
    Path scratch = file(".rotation");
    Path before = scratch.resolve("before");
    Path after = scratch.resolve("after");
    try {
      delete(scratch);
      Files.createDirectories(
          before,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      Files.writeString(before.resolve("ca.crt"), AuthorityChain.pem(List.of(present)));
      Files.writeString(before.resolve("ca.key"), key, StandardCharsets.ISO_8859_1);
      tool.run(Map.of(), "authority", after.toString());
      String link = tool.run(Map.of(), "vouch", before.toString(), after.toString());
      chain.addFirst(new PemFile(after, link).certificates().getFirst());
      return new Keys(
          Authority.text(after.resolve("ca.crt")) + AuthorityChain.pem(kept),
          new Secret(Authority.text(after.resolve("ca.key"))),
          new AuthorityChain(chain, formerMembers).text(),
          new Secret(SharedSecret.rotated().text()));
    } finally {
      delete(scratch);
    }
  }

  void trust(Keys keys) throws IOException, BadValueException, RefusalException {
    List<String> secrets = secretsWithout(keys);
    if (secrets.size() >= Secrets.MAX) {
      throw new RefusalException(
          ErrorCode.FORBIDDEN,
          file("secret") + " is full, because so many rotations were interrupted",
          "on every node, remove the lines that are not the first on any node");
    }
    secrets.add(keys.secret().text());
    OwnAuthorities own = OwnAuthorities.read(directory);
    List<X509Certificate> retiring = new ArrayList<>(own.certificates());
    retiring.addAll(own.parentAuthorities());
    writeMarked(own.file(), retiring, authorities(keys));
    writeSecrets(secrets);
  }

  void use(Keys keys) throws IOException, BadValueException, RefusalException {
    OwnAuthorities own = OwnAuthorities.read(directory);
    write(AuthorityChain.FILE, keys.chain(), "rw-r--r--");
    write("ca.key", keys.authorityKey().text(), "rw-------");
    writeMarked(own.file(), authorities(keys), own.certificates());
    for (Map.Entry<Path, List<X509Certificate>> each : trustedChains(own.file()).entrySet()) {
      if (isUsedHere(each.getKey()) && own.haveIssued(each.getValue())) {
        var _ = tool.reissue(each.getKey(), each.getValue().getFirst());
      }
    }
    List<String> secrets = secretsWithout(keys);
    secrets.add(0, keys.secret().text());
    writeSecrets(secrets);
  }

  void retire(Keys keys) throws IOException, BadValueException {
    OwnAuthorities own = OwnAuthorities.read(directory);
    writeAuthorities(
        AuthorityChain.pem(authorities(keys).stream().distinct().toList())
            + own.file().without(own.certificates()));
    writeSecrets(List.of(keys.secret().text()));
  }

  /** See {@link AuthorityChain#formerMembers}. */
  long formerMembers() {
    try {
      return AuthorityChain.formerMembersIn(Authority.text(file(AuthorityChain.FILE)));
    } catch (IOException _) {
      return 0;
    }
  }

  /**
   * Fails unless the key is that of the first certificate, so that no bad request ruins the files.
   */
  private List<X509Certificate> authorities(Keys keys) throws BadValueException {
    List<X509Certificate> all = new PemFile(file("ca.crt"), keys.authority()).certificates();
    PrivateKey key = new PemFile(file("ca.key"), keys.authorityKey().text()).key();
    if (Certificates.ownFirst(all.subList(0, 1), key).isEmpty()
        || !new SharedSecret(keys.secret().text()).isRotated()) {
      throw new BadValueException("The new keys are not valid.");
    }
    return all;
  }

  /** Writes the cluster's certificates of an unfinished rotation, and then the added ones. */
  private void writeMarked(TrustFile old, List<X509Certificate> first, List<X509Certificate> second)
      throws IOException, BadValueException {
    List<X509Certificate> own = Stream.concat(first.stream(), second.stream()).distinct().toList();
    writeAuthorities(AuthorityChain.pem(own) + TrustFile.marks(own) + old.without(own));
  }

  /** Encodes the text as {@link Authority#text} decodes it, so that comments keep their bytes. */
  private void writeAuthorities(String text) throws IOException {
    write("ca.crt", text.getBytes(StandardCharsets.ISO_8859_1), "rw-r--r--");
  }

  private List<String> secretsWithout(Keys keys) throws IOException {
    List<String> lines = new ArrayList<>(Files.readAllLines(file("secret")));
    lines.removeIf(line -> line.isBlank() || line.equals(keys.secret().text()));
    return lines;
  }

  private void writeSecrets(List<String> lines) throws IOException {
    write("secret", String.join("\n", lines) + "\n", "rw-------");
  }

  private void write(String name, String text, String permissions) throws IOException {
    write(name, text.getBytes(StandardCharsets.UTF_8), permissions);
  }

  private void write(String name, byte[] content, String permissions) throws IOException {
    AtomicFile.replace(
        file(name), content, PosixFilePermissions.fromString(permissions), /* ownership= */ null);
  }

  private static void delete(Path tree) throws IOException {
    if (Files.exists(tree, LinkOption.NOFOLLOW_LINKS)) {
      try (Stream<Path> entries = Files.walk(tree)) {
        for (Path each : entries.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(each);
        }
      }
    }
  }

  private static List<X509Certificate> certificates(Path file)
      throws IOException, BadValueException {
    return new PemFile(file, Authority.text(file)).certificates();
  }

  private Path file(String name) {
    return directory.resolve(name);
  }
}
