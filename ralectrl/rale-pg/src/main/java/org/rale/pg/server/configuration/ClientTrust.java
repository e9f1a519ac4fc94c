package org.rale.pg.server.configuration;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509CRLEntry;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import javax.security.auth.x500.X500Principal;
import org.rale.agentkeys.EffectiveConfiguration.Item;
import org.rale.agentkeys.EffectiveConfiguration.Owner;
import org.rale.tls.Authorities;
import org.rale.tls.TrustFile;

/**
 * Reduces a server's trusted authorities and revocation lists to their effect on logins. Their
 * order, their files and the dates of their renewal have none.
 */
final class ClientTrust {
  /** A parsed list takes many times its size, and the agent's heap is small. */
  private static final int MAX_BYTES = 4 << 20;

  private static final int MAX_FILES = 1000;

  /** OpenSSL finds a list in a directory only under the hash of its issuer. */
  private static final String HASHED_NAME = "[0-9a-f]{8}\\.r\\d+";

  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----([^-]*+)-----END");

  private ClientTrust() {}

  static boolean isBeingRotated(Path file) throws IOException {
    return new TrustFile(file, text(file)).hasMarks();
  }

  static List<Item> authorities(Path file, Instant now) throws IOException {
    Map<String, Item> entries = new TreeMap<>();
    for (byte[] encoded : blocks(file, "CERTIFICATE")) {
      X509Certificate each = certificate(file, encoded);
      boolean own = Authorities.isGeneratedName(each.getIssuerX500Principal());
      // A rotation keeps the certificates of a node's own clients in that node's file.
      if (each.getNotAfter().toInstant().isAfter(now) && !(own && each.getBasicConstraints() < 0)) {
        String subject = each.getSubjectX500Principal().getName();
        String id =
            Digests.ofPublic(
                subject + Base64.getEncoder().encodeToString(each.getPublicKey().getEncoded()));
        entries.put(id, new Item(id, subject, 0, owner(each.getIssuerX500Principal())));
      }
    }
    return List.copyOf(entries.values());
  }

  /** Returns the files of ssl_crl_dir that OpenSSL reads. */
  static List<Path> listsIn(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> all = Files.list(directory)) {
      return all.filter(each -> String.valueOf(each.getFileName()).matches(HASHED_NAME))
          .filter(Files::isRegularFile)
          .sorted()
          .limit(MAX_FILES)
          .toList();
    }
  }

  /** Returns the latest list of each issuer, for a server that demands such lists. */
  static List<Item> revocations(List<Path> files, Instant now) throws IOException {
    long bytes = 0;
    for (Path file : files) {
      bytes += Files.size(file);
    }
    if (bytes > MAX_BYTES) {
      return List.of(unparsed(files));
    }
    Map<X500Principal, X509CRL> latest = new HashMap<>();
    for (Path file : files) {
      for (byte[] encoded : blocks(file, "X509 CRL")) {
        X509CRL list = list(file, encoded);
        latest.merge(
            list.getIssuerX500Principal(),
            list,
            (one, other) ->
                other.getThisUpdate().toInstant().isBefore(one.getThisUpdate().toInstant())
                    ? one
                    : other);
      }
    }
    if (latest.isEmpty()) {
      // OpenSSL then rejects every certificate.
      return List.of(
          new Item(
              "none", "an ssl_crl_file or ssl_crl_dir without a list", 0, Owner.ADMINISTRATOR));
    }
    Map<String, Item> entries = new TreeMap<>();
    latest.forEach((issuer, list) -> entries.put(issuer.getName(), entry(issuer, list, now)));
    return List.copyOf(entries.values());
  }

  private static Item unparsed(List<Path> files) throws IOException {
    Set<Long> checksums = new TreeSet<>();
    for (Path file : files) {
      if (!Files.isRegularFile(file)) {
        throw new IOException(file + " is no file");
      }
      try (CheckedInputStream in =
          new CheckedInputStream(Files.newInputStream(file), new CRC32C())) {
        in.transferTo(OutputStream.nullOutputStream());
        checksums.add(in.getChecksum().getValue());
      }
    }
    return new Item(
        Digests.ofPublic(checksums.toString()),
        "the text of the large revocation lists",
        0,
        Owner.ADMINISTRATOR);
  }

  private static Item entry(X500Principal issuer, X509CRL list, Instant now) {
    Set<? extends X509CRLEntry> revoked = list.getRevokedCertificates();
    List<String> serials =
        revoked == null
            ? List.of()
            : revoked.stream().map(each -> each.getSerialNumber().toString(16)).sorted().toList();
    boolean expired =
        list.getNextUpdate() != null && list.getNextUpdate().toInstant().isBefore(now);
    return new Item(
        Digests.ofPublic(issuer.getName() + serials + expired),
        "the %srevocation list of \"%s\"".formatted(expired ? "expired " : "", issuer.getName()),
        0,
        owner(issuer));
  }

  private static Owner owner(X500Principal issuer) {
    return Authorities.isGeneratedName(issuer) ? Owner.RALE : Owner.ADMINISTRATOR;
  }

  private static X509Certificate certificate(Path file, byte[] encoded) throws IOException {
    try {
      return (X509Certificate)
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(encoded));
    } catch (GeneralSecurityException e) {
      throw new IOException(file + " has a certificate that Java cannot read", e);
    }
  }

  private static X509CRL list(Path file, byte[] encoded) throws IOException {
    try {
      return (X509CRL)
          CertificateFactory.getInstance("X.509").generateCRL(new ByteArrayInputStream(encoded));
    } catch (GeneralSecurityException e) {
      throw new IOException(file + " has a revocation list that Java cannot read", e);
    }
  }

  private static List<byte[]> blocks(Path file, String type) throws IOException {
    List<byte[]> found = new ArrayList<>();
    for (MatchResult block : BLOCK.matcher(text(file)).results().toList()) {
      if (block.group(1).endsWith(type)) {
        try {
          found.add(Base64.getMimeDecoder().decode(block.group(2)));
        } catch (IllegalArgumentException e) {
          throw new IOException(file + " is damaged", e);
        }
      }
    }
    return found;
  }

  private static String text(Path file) throws IOException {
    if (!Files.isRegularFile(file) || Files.size(file) > MAX_BYTES) {
      throw new IOException(file + " is no file, or too large");
    }
    try (InputStream in = Files.newInputStream(file)) {
      return new String(in.readNBytes(MAX_BYTES), StandardCharsets.ISO_8859_1);
    }
  }
}
