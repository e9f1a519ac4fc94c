package org.rale.settings;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads certificates and keys from a PEM file, which may have other text between the blocks. */
public final class PemFile {
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----([^-]*)-----END \\1-----");

  private static final Pattern BEGINNING =
      Pattern.compile("-----BEGIN [A-Z0-9 ]*(CERTIFICATE|PRIVATE KEY)");

  private static final String CONVERSIONS =
      "If it has another format or encoding, convert it. PKCS#12: openssl pkcs12 -nodes -in FILE"
          + " -out NEW; DER certificate: openssl x509 -inform DER -in FILE -out NEW; DER key:"
          + " openssl pkey -inform DER -in FILE -out NEW; PKCS#7: openssl pkcs7 -print_certs -in"
          + " FILE -out NEW, with -inform DER if it is binary; UTF-16: iconv -f UTF-16 -t UTF-8"
          + " FILE >NEW";

  private static final List<String> KEY_ALGORITHMS = List.of("RSA", "EC", "EdDSA", "RSASSA-PSS");

  /** The algorithm that {@code RSA PRIVATE KEY} stands for: rsaEncryption, without parameters. */
  private static final byte[] RSA = HexFormat.of().parseHex("300d06092a864886f70d0101010500");

  private static final byte[] EC = HexFormat.of().parseHex("06072a8648ce3d0201");
  private static final byte[] VERSION_0 = {2, 1, 0};

  private static final int SEQUENCE = 0x30;
  private static final int OCTETS = 4;
  private static final int EC_PARAMETERS = 0xa0;

  private final Path file;
  private final String text;

  /**
   * @param file where the text comes from, for messages
   */
  public PemFile(Path file, String text) {
    this.file = file;
    this.text = text;
  }

  /**
   * Reads a file.
   *
   * @param ifMissing the hint if there is no such file
   * @param problems receives the reason if the result is empty
   */
  public static Optional<PemFile> read(Path file, String ifMissing, List<ConfigProblem> problems) {
    // The text around the blocks may be in any encoding.
    Optional<String> text =
        EditorText.bytes(file, ifMissing, problems).map(PemFile::withoutInvisible);
    if (text.isPresent() && !BEGINNING.matcher(text.get()).find()) {
      problems.add(
          ConfigProblem.error(
              new Place(file.toString(), 0),
              "the file contains no PEM certificate or key",
              null,
              CONVERSIONS));
      return Optional.empty();
    }
    return text.map(found -> new PemFile(file, found));
  }

  /** Returns one character for each byte that remains, whatever the encoding. */
  private static String withoutInvisible(byte[] bytes) {
    String text = new String(bytes, StandardCharsets.UTF_8);
    return new String(
        Invisible.in(text).isEmpty()
            ? bytes
            : Invisible.cleaned(text).getBytes(StandardCharsets.UTF_8),
        StandardCharsets.ISO_8859_1);
  }

  /**
   * Returns all certificates in the text, at least one.
   *
   * @throws BadValueException if there is none, or a damaged one
   */
  public List<X509Certificate> certificates() throws BadValueException {
    List<X509Certificate> certificates = new ArrayList<>();
    Matcher block = BLOCK.matcher(text);
    while (block.find()) {
      if (block.group(1).endsWith("CERTIFICATE")) {
        certificates.add(certificate(block));
      }
    }
    if (certificates.isEmpty()) {
      throw new BadValueException(
          file + " contains no PEM certificate (-----BEGIN CERTIFICATE-----).");
    }
    return certificates;
  }

  /** Returns the text without the blocks of these certificates. */
  public String without(Collection<X509Certificate> removed) throws BadValueException {
    StringBuilder rest = new StringBuilder();
    Matcher block = BLOCK.matcher(text);
    while (block.find()) {
      if (block.group(1).endsWith("CERTIFICATE") && removed.contains(certificate(block))) {
        block.appendReplacement(rest, "");
      }
    }
    return block.appendTail(rest).toString();
  }

  private X509Certificate certificate(Matcher block) throws BadValueException {
    try {
      return (X509Certificate)
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(content(block)));
    } catch (CertificateException e) {
      throw new BadValueException(file + " contains a damaged certificate: " + e.getMessage());
    }
  }

  /**
   * Returns the first private key in the text.
   *
   * @throws BadValueException if there is none, or none that can be used
   */
  public PrivateKey key() throws BadValueException {
    Matcher block = BLOCK.matcher(text);
    while (block.find()) {
      Optional<byte[]> found =
          switch (block.group(1)) {
            case "PRIVATE KEY" -> Optional.of(content(block));
            case "RSA PRIVATE KEY" -> Optional.of(pkcs8(RSA, content(block)));
            case "EC PRIVATE KEY" -> Optional.of(sec1ToPkcs8(content(block)));
            default -> Optional.empty();
          };
      if (found.isPresent()) {
        return decoded(found.get());
      }
    }
    throw new BadValueException(
        text.contains("ENCRYPTED")
            ? "The key in "
                + file
                + " has a passphrase, which is not supported. Remove it: openssl pkey -in "
                + file
                + " -out NEW"
            : file + " contains no PEM private key (-----BEGIN PRIVATE KEY-----).");
  }

  private byte[] content(Matcher block) throws BadValueException {
    try {
      return Base64.getMimeDecoder().decode(block.group(2).strip());
    } catch (IllegalArgumentException e) {
      throw new BadValueException(file + " is damaged: " + e.getMessage() + ".");
    }
  }

  private PrivateKey decoded(byte[] pkcs8) throws BadValueException {
    for (String algorithm : KEY_ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
      } catch (GeneralSecurityException _) {
        // The key may use another algorithm.
      }
    }
    throw new BadValueException(
        "The key in " + file + " is damaged, or this Java runtime does not support its type.");
  }

  /** Converts a SEC 1 key, which names its curve inside, to PKCS#8, which names it in front. */
  private byte[] sec1ToPkcs8(byte[] key) throws BadValueException {
    try {
      int at = 2 + (key[1] < 0 ? key[1] & 0x7f : 0);
      at += 2 + key[at + 1];
      at += 2 + key[at + 1];
      if ((key[at] & 0xff) == EC_PARAMETERS) {
        byte[] curve = Arrays.copyOfRange(key, at + 2, at + 2 + key[at + 1]);
        return pkcs8(der(SEQUENCE, EC, curve), key);
      }
    } catch (ArrayIndexOutOfBoundsException _) {
      // The key is truncated.
    }
    throw new BadValueException(
        "The key in " + file + " does not name its curve. Convert it: openssl pkey -in " + file);
  }

  private static byte[] pkcs8(byte[] algorithm, byte[] key) {
    return der(SEQUENCE, VERSION_0, algorithm, der(OCTETS, key));
  }

  private static byte[] der(int tag, byte[]... parts) {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      content.writeBytes(part);
    }
    int length = content.size();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    // The length takes as few bytes as it needs; two are enough for any key that is in use.
    if (length >= 0x100) {
      out.write(0x82);
      out.write(length >> 8);
    } else if (length >= 0x80) {
      out.write(0x81);
    }
    out.write(length);
    out.writeBytes(content.toByteArray());
    return out.toByteArray();
  }
}
