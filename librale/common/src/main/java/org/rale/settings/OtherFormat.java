package org.rale.settings;

import java.util.Optional;

/** The formats other than PEM in which CAs issue certificates and keys. */
enum OtherFormat {
  CERTIFICATE("a DER certificate", "openssl x509 -inform DER -in %s -out NEW.crt"),
  KEY("a DER key", "openssl pkey -inform DER -in %s -out NEW.key"),
  PKCS12("a PKCS#12 file", "openssl pkcs12 -in %s -nodes -out NEW.pem"),
  PKCS7("a PKCS#7 file", "openssl pkcs7 -inform DER -in %s -print_certs -out NEW.crt"),
  PKCS7_TEXT("a PKCS#7 file", "openssl pkcs7 -in %s -print_certs -out NEW.crt");

  private static final char INTEGER = 2;
  private static final char OBJECT_IDENTIFIER = 6;
  private static final char SEQUENCE = 0x30;
  private static final char PKCS12_VERSION = 3;

  /** Enough for the headers that tell the formats apart. */
  private static final int MIN_BYTES = 32;

  private final String description;
  private final String command;

  OtherFormat(String description, String command) {
    this.description = description;
    this.command = command;
  }

  /**
   * Recognizes the format by the first element of the outermost ASN.1 sequence.
   *
   * @param bytes the content of the file, one character for each byte
   */
  static Optional<OtherFormat> of(String bytes) {
    if (bytes.contains("-----BEGIN ")) {
      return bytes.contains("-----BEGIN PKCS7-----") && !bytes.contains("-----BEGIN CERTIFICATE")
          ? Optional.of(PKCS7_TEXT)
          : Optional.empty();
    }
    if (bytes.length() < MIN_BYTES || bytes.charAt(0) != SEQUENCE) {
      return Optional.empty();
    }
    int first = content(bytes, 0);
    return switch (bytes.charAt(first)) {
      case INTEGER -> Optional.of(bytes.charAt(first + 2) == PKCS12_VERSION ? PKCS12 : KEY);
      case OBJECT_IDENTIFIER -> Optional.of(PKCS7);
      // An encrypted key begins with the identifier of its cipher.
      case SEQUENCE ->
          Optional.of(bytes.charAt(content(bytes, first)) == OBJECT_IDENTIFIER ? KEY : CERTIFICATE);
      default -> Optional.empty();
    };
  }

  /** Returns where the content of an element begins. A long length has up to three more bytes. */
  private static int content(String bytes, int element) {
    char length = bytes.charAt(element + 1);
    return element + 2 + (length > 0x7f ? length & 3 : 0);
  }

  Problem problem(Place place) {
    String file = place.source();
    String word = file.matches("[\\w./@+-]+") ? file : "'" + file.replace("'", "'\\''") + "'";
    return Problem.error(
        place,
        "this is " + description + ", not PEM",
        null,
        "Convert it: " + command.formatted(word));
  }
}
